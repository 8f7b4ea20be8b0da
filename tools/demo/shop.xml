<!-- A larger grid for tools/screenshot. Each server is the example's. -->
<icegrid>
  <application name="Shop">
    <replica-group id="cart"/>
    <replica-group id="catalog"/>
    <replica-group id="payment"/>
    <replica-group id="report"/>
    <server-template id="Server">
      <parameter name="name"/>
      <parameter name="number"/>
      <parameter name="activation" default="always"/>
      <parameter name="exe" default="${folder}/server.py"/>
      <server id="${name}-${number}" exe="${exe}" user="${user}" activation="${activation}">
        <adapter name="Hello" endpoints="tcp -h 127.0.0.1" replica-group="${name}"/>
        <property name="Muster.Service.Tags" value="shop,v2"/>
      </server>
    </server-template>
    <node name="node-1">
      <server-instance template="Server" name="cart" number="1"/>
      <server-instance template="Server" name="catalog" number="1"/>
      <server-instance template="Server" name="payment" number="1"/>
    </node>
    <node name="node-2">
      <server-instance template="Server" name="cart" number="2"/>
      <server-instance template="Server" name="catalog" number="2"/>
      <server-instance template="Server" name="payment" number="2"/>
      <server-instance template="Server" name="report" number="1" activation="on-demand"/>
    </node>
    <node name="node-3">
      <server-instance template="Server" name="cart" number="3"/>
      <server-instance template="Server" name="catalog" number="3"/>
      <server-instance template="Server" name="payment" number="3" exe="/opt/shop/payment"/>
      <server-instance template="Server" name="report" number="2" activation="on-demand"/>
    </node>
  </application>
</icegrid>
