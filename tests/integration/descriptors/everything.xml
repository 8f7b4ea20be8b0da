<?xml version="1.0" encoding="UTF-8"?>
<!-- Every element and attribute of the format, with and without its default. -->
<!DOCTYPE icegrid [<!ENTITY loopback "tcp -h 127.0.0.1">]>
<icegrid>
  <application name="Library" import-default-templates="true">
    <description>
      Books &amp; <![CDATA[<journals>]]>, même en français
    </description>
    <variable name="city" value="Ghent"/>
    <variable name="city" value="Leiden"/>
    <variable name="empty"/>
    <distrib><directory>bin</directory><directory>share</directory></distrib>
    <properties id="Base"><property name="City" value="${city}"/><property name="Unset"/></properties>
    <properties id="Derived"><properties refid="Base"/><property name="Price" value="$${literal}"/></properties>
    <include file="parts/templates.xml" targets="audited unused"/>

    <replica-group id="All"/>
    <replica-group id="Random" proxy-options="-o" filter="nearest">
      <description>Any desk</description>
      <load-balancing type="random"/>
      <object identity="front\/back/desk\x21" type="::Library::Desk" proxy-options="-t"/>
    </replica-group>
    <replica-group id="Ordered"><load-balancing type="ordered" n-replicas="2"/></replica-group>
    <replica-group id="Turns"><load-balancing type="round-robin" n-replicas="0"/></replica-group>
    <replica-group id="Idle"><load-balancing type="adaptive"/></replica-group>
    <replica-group id="Calm"><load-balancing type="adaptive" load-sample="15"/></replica-group>

    <node name="east" load-factor="0.5">
      <description>The main building</description>
      <variable name="city" value="Delft"/>
      <properties id="Local"><properties refid="Derived"/></properties>
      <server id="Plain" exe="plain"><adapter name="Plain"/></server>
      <server id="Desk" exe="desk" pwd="/srv" user="clerk" activation="on-demand" activation-timeout="7"
              deactivation-timeout="8" allocatable="true" application-distrib="false" ice-version="3.6.3">
        <description>Lends books</description>
        <option> --padded </option>
        <option>--level=1<target name="debug">0</target></option>
        <option/>
        <env>PATH=/opt:$PATH</env>
        <property name="First" value="1"/>
        <properties><properties refid="Local"/><property name="Second" value="two
          lines"/></properties>
        <properties><properties refid="Base"/></properties>
        <log path="desk.log" property="Ice.LogFile"/>
        <log path="other.log"/>
        <adapter name="Desk" id="DeskAdapter" endpoints="&loopback;" replica-group="Ordered" priority="3"
                 register-process="true" server-lifetime="false" proxy-options="-e 1.0">
          <description>Public</description>
          <object identity="desks/${server}" type="::Library::Desk" property="Desk.Identity" proxy-options="-o"/>
          <object identity="untyped"/>
          <allocatable identity="room" type="::Library::Room" property="Room.Identity" proxy-options="-t"/>
          <!-- This property belongs to the server, and this variable to the node. -->
          <property name="Inside" value="adapter"/>
          <variable name="floor" value="2"/>
        </adapter>
        <dbenv name="loans"><description>Open loans</description><dbproperty name="a" value="1"/></dbenv>
        <dbenv name="archive" home="/srv/archive"/>
        <dbenv name="loans"><dbproperty name="b"/></dbenv>
        <distrib icepatch="Patch/server:&loopback; -p 1"><directory>desk</directory></distrib>
        <target name="debug"><property name="Debug" value="1"/></target>
        <target name="never"><unknown element="ignored">text</unknown></target>
      </server>
      <replica-group id="InNode"/>
    </node>

    <node name="west" load-factor="2">
      <icebox id="Box" exe="icebox" activation="always">
        <property name="Box" value="1"/>
        <service name="Search" entry="search:create">
          <description>Full text</description>
          <adapter name="Search" endpoints="&loopback;"/>
          <env>OF_THE_BOX=1</env>
          <target name="debug"><property name="Debug" value="1"/></target>
        </service>
        <service-instance template="Index" name="Authors">
          <properties><properties refid="Base"/><property name="Key" value="author"/></properties>
        </service-instance>
      </icebox>
    </node>
    <node name="west">
      <server-instance template="Branch" id="North" mode="always">
        <properties><property name="Opens" value="9"/></properties>
        <properties service="Titles"><property name="Key" value="title"/></properties>
        <properties service="Titles"><properties refid="Base"/></properties>
      </server-instance>
      <server-instance template="Clock"/>
    </node>
  </application>
</icegrid>
