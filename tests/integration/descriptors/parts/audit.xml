<icegrid>
  <target name="audited">
    <property name="Audit" value="${server.data}/audit"/>
    <target name="verbose"><property name="Audit.Level" value="2"/></target>
  </target>
</icegrid>
