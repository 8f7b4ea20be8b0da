<icegrid>
  <application name="Defaults">
    <variable name="dropped" value="1"/>
    <properties id="Time"><property name="Zone" value="UTC"/></properties>
    <server-template id="Clock">
      <server id="Clock" exe="clock"><properties><properties refid="Time"/></properties></server>
    </server-template>
  </application>
</icegrid>
