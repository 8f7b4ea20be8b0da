<!-- The tutorial deploys this file on its machines a, b and c, with the variable folder=THIS_FOLDER. -->
<icegrid>
  <application name="Hello">
    <replica-group id="HelloGroup">
      <load-balancing type="random" n-replicas="0"/>
      <object identity="hello" type="::Demo::Hello"/>
    </replica-group>

    <server-template id="HelloServer">
      <server id="hello-${node}" exe="${folder}/server.py" activation="always">
        <adapter name="Hello" endpoints="tcp -p 10000" replica-group="HelloGroup"/>
        <property name="Greeting" value="Hello"/>
      </server>
    </server-template>

    <node name="a"><server-instance template="HelloServer"/></node>
    <node name="b"><server-instance template="HelloServer"/></node>
    <node name="c"><server-instance template="HelloServer"/></node>
  </application>
</icegrid>
