<!-- The tutorial deploys this file on its machines a, b and c, with the variable folder=THIS_FOLDER.
     The variables a, b and c are their addresses. With "*", a server publishes all addresses of its machine, and
     clients wait for those that they cannot reach. -->
<icegrid>
  <application name="Hello">
    <variable name="a" value="*"/>
    <variable name="b" value="*"/>
    <variable name="c" value="*"/>

    <replica-group id="HelloGroup">
      <load-balancing type="random" n-replicas="0"/>
      <object identity="hello" type="::Demo::Hello"/>
    </replica-group>

    <server-template id="HelloServer">
      <parameter name="host"/>
      <server id="hello-${node}" exe="${folder}/server.py" activation="always">
        <adapter name="Hello" endpoints="tcp -h ${host} -p 10000" replica-group="HelloGroup"/>
        <property name="Greeting" value="Hello"/>
      </server>
    </server-template>

    <node name="a"><server-instance template="HelloServer" host="${a}"/></node>
    <node name="b"><server-instance template="HelloServer" host="${b}"/></node>
    <node name="c"><server-instance template="HelloServer" host="${c}"/></node>
  </application>
</icegrid>
