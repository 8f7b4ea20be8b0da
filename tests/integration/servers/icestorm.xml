<!-- Three replicas of Debian's IceStorm, each in an IceBox on a node of its own. -->
<icegrid>
  <application name="storm">
    <replica-group id="Storm-Publish"/>
    <replica-group id="Storm-TopicManager">
      <object identity="Storm/TopicManager" type="::IceStorm::TopicManager"/>
    </replica-group>

    <server-template id="Replica">
      <parameter name="number"/>
      <!-- IceStorm finds its peers by these forms of adapter ids. -->
      <icebox id="Storm-${number}" exe="icebox" activation="always">
        <service name="IceStorm" entry="IceStormService,37:createIceStorm">
          <adapter name="IceStorm.TopicManager" id="Storm${number}.TopicManager" endpoints="tcp -h 127.0.0.1"
                   replica-group="Storm-TopicManager"/>
          <adapter name="IceStorm.Publish" id="Storm${number}.Publish" endpoints="tcp -h 127.0.0.1"
                   replica-group="Storm-Publish"/>
          <adapter name="IceStorm.Node" id="Storm${number}.Node" endpoints="tcp -h 127.0.0.1"/>
          <property name="IceStorm.InstanceName" value="Storm"/>
          <property name="IceStorm.NodeId" value="${number}"/>
          <property name="IceStorm.LMDB.Path" value="${service.data}"/>
          <property name="IceStorm.Election.MasterTimeout" value="1"/>
          <property name="IceStorm.Election.ElectionTimeout" value="1"/>
          <property name="IceStorm.Election.ResponseTimeout" value="1"/>
        </service>
      </icebox>
    </server-template>

    <node name="node1"><server-instance template="Replica" number="1"/></node>
    <node name="node2"><server-instance template="Replica" number="2"/></node>
    <node name="node3"><server-instance template="Replica" number="3"/></node>
  </application>
</icegrid>
