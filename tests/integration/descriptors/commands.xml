<icegrid>
  <application name="app">
    <variable name="programs" value="${node.data}/../../programs"/>
    <variable name="colour" value="red"/>
    <server-template id="Hello">
      <parameter name="id"/>
      <server id="${id}" exe="${programs}/test_server" activation="manual">
        <adapter name="Hello" endpoints="tcp -h 127.0.0.1">
          <object identity="hello-${id}" type="::Test::Hello"/>
        </adapter>
        <log path="notes.log"/>
        <property name="Colour" value="${colour}"/>
        <property name="Ice.Trace.Admin.Properties" value="2"/>
      </server>
    </server-template>
    <service-template id="Service">
      <parameter name="name"/>
      <service name="${name}" entry="${programs}/test_service:create">
        <property name="Shape" value="round"/>
      </service>
    </service-template>
    <node name="node1">
      <server-instance template="Hello" id="a"/>
      <icebox id="box" exe="icebox++11" activation="manual">
        <service-instance template="Service" name="One"/>
      </icebox>
    </node>
  </application>
</icegrid>
