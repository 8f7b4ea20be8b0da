<icegrid>
  <service-template id="Index">
    <parameter name="name"/>
    <parameter name="suffix" default=""/>
    <service name="${name}${suffix}" entry="index:create">
      <adapter name="${service}" endpoints="tcp -h 127.0.0.1" replica-group="All"/>
      <include file="audit.xml"/>
    </service>
  </service-template>
  <server-template id="Branch">
    <parameter name="id"/>
    <parameter name="mode" default="on-demand"/>
    <icebox id="${id}" exe="icebox" activation="${mode}">
      <service-instance template="Index" name="Titles"/>
      <include file="../parts/audit.xml"/>
    </icebox>
  </server-template>
</icegrid>
