<!-- docs/guide/replication.md explains this file. Deploy it with the variables folder=THIS_FOLDER user=YOU. -->
<icegrid>
  <application name="Hello">
    <variable name="greeting" value="Hello"/>

    <replica-group id="HelloGroup">
      <load-balancing type="round-robin" n-replicas="1"/>
      <object identity="hello" type="::Demo::Hello"/>
    </replica-group>

    <server-template id="HelloServer">
      <parameter name="number"/>
      <server id="hello-${number}" exe="${folder}/server.py" user="${user}" activation="on-demand">
        <adapter name="Hello" endpoints="tcp -h 127.0.0.1" replica-group="HelloGroup"/>
        <property name="Greeting" value="${greeting}"/>
      </server>
    </server-template>

    <node name="node-1">
      <server-instance template="HelloServer" number="1"/>
      <target name="second">
        <server-instance template="HelloServer" number="2"/>
      </target>
    </node>
  </application>
</icegrid>
