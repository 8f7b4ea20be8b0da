"""Stock IceGrid and Muster expand an application's templates and variables to the same descriptors and files."""

import re
import unittest
from pathlib import Path

from support.nodes import NodeGrid

APPLICATION = r"""<icegrid><application name="app">
  <variable name="where" value="application"/>
  <variable name="indirect" value="of ${where}"/>
  <properties id="base"><property name="Base" value="${indirect} $${where} ${node.os}"/></properties>
  <properties id="more"><properties refid="base"/><property name="More" value="1"/></properties>
  <properties id="${where}"><property name="Literal" value="1"/></properties>
  <replica-group id="group"><load-balancing type="ordered" n-replicas="2"/></replica-group>
  <service-template id="Service">
    <parameter name="name"/>
    <parameter name="level" default="${where}"/>
    <service name="${name}" entry="library:create">
      <adapter name="${service}" endpoints="tcp" replica-group="group" priority=" 07 "/>
      <property name="Level" value="${level} ${service.data}"/>
      <dbenv name="${service}"><dbproperty name="set_cachesize" value="0 1024 1"/></dbenv>
    </service>
  </service-template>
  <server-template id="Box">
    <parameter name="id"/>
    <parameter name="where" default="parameter"/>
    <parameter name="version" default=""/>
    <icebox id="${id}" exe="icebox" ice-version="${version}">
      <property name="IceBox.UseSharedCommunicator.One" value="1"/>
      <service-instance template="Service" name="One">
        <properties><property name="Own" value="${name} ${where}"/></properties>
      </service-instance>
      <service name="Two" entry="library:create"><property name="Where" value="${where}, ${indirect}"/></service>
    </icebox>
  </server-template>
  <node name="node1" load-factor="0.5">
    <variable name="where" value="node"/>
    <variable name="identity" value="category/name"/>
    <variable name="escaped" value="a\/b\\c\u0041"/>
    <server-instance template="Box" id="box">
      <properties><properties refid="more"/></properties>
      <properties service="One"><property name="Level" value="${id}"/></properties>
    </server-instance>
    <server-instance template="Box" id="old-box" version="3.2"/>
    <server-instance template="Box" id="odd #box"/>
    <server id="plain" exe="${server.distrib}/x" pwd="${application.distrib}" activation-timeout="+5" ice-version="3.4">
      <option>${node.machine} ${node.release} ${node.version} ${node.hostname}</option>
      <env>X=$HOME/${node.datadir}</env>
      <adapter name="A" endpoints="tcp" register-process="true" server-lifetime="false">
        <object identity="${identity}" type="::${server}" property="Identity"/>
        <allocatable identity="seat" proxy-options="-o"/>
      </adapter>
      <adapter name="B" id="b" endpoints="udp" proxy-options="-d"><object identity="datagram"/></adapter>
      <log path="${server.data}/log" property="Log"/>
      <dbenv name="far" home="/db"/>
      <property name="Escapes" value="$${where} $$${where} $$$${where} $${node.os} $$ # \ "/>
      <property name="Ice.Admin.Enabled" value="0"/>
    </server>
    <server id="unallocated" exe="x" activation="session">
      <properties><properties refid="${where}"/><property name="Owner" value="${session.id}"/></properties>
      <adapter name="A" endpoints="tcp"><object identity="c\/d/${escaped}" property="Identity"/></adapter>
    </server>
  </node>
</application></icegrid>"""


def expansion(is_stock: bool) -> dict[str, str]:
    """Deploys APPLICATION. Returns its descriptors, proxies and configuration files, with paths and ports masked."""
    with NodeGrid(is_stock) as grid:
        grid.add("Master").start()
        node = grid.add_node("node1").start()
        file = Path(grid.directory, "app.xml")
        file.write_text(APPLICATION)
        grid.icegridadmin(f"application add -n {file}")
        admin = grid.admin()
        texts = {"objects": "\n".join(sorted(str(info.proxy) for info in admin.getAllObjectInfos("*")
                                             if info.proxy.ice_getAdapterId()))}
        for server in admin.getAllServerIds():
            admin.getServerState(server)  # only to wait until the node has installed the server
            texts[server] = str(admin.getServerInfo(server).descriptor)
            for path in node.server_directory(server).glob("config/config*"):
                lines = map("=".join, sorted(node.server_properties(server, path.name).items()))
                texts[f"{server}/{path.name}"] = "\n".join(lines)
        return {name: re.sub(r"-p \d+", "-p PORT", text.replace(str(node.data), "DATA"))
                for name, text in texts.items()}


class ExpansionTest(unittest.TestCase):
    maxDiff = None

    def test_servers_get_the_descriptors_and_files_that_stock_gives_them(self) -> None:
        stock, ours = expansion(is_stock=True), expansion(is_stock=False)
        self.assertIn("box/config_One", stock)
        self.assertCountEqual(ours, stock)
        for name in stock:
            with self.subTest(name):
                self.assertEqual(ours[name], stock[name])


if __name__ == "__main__":
    unittest.main()
