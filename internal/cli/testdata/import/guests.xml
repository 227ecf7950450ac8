<cib>
  <configuration>
    <crm_config>
      <cluster_property_set id="options"><nvpair id="name" name="cluster-name" value="guests"/></cluster_property_set>
    </crm_config>
    <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/><node id="3" uname="gamma"/></nodes>
    <resources>
      <bundle id="proxy">
        <docker image="registry.example.com/proxy:2" replicas="3" network="host" run-command="/bin/proxy -f"
                options="--user=root --log-driver=journald -e 'GREETING=good day' -v /etc/proxy:/etc/proxy:ro --oom-score-adj -500"/>
      </bundle>
      <bundle id="web">
        <podman image="registry.example.com/web:1" replicas="2"/>
        <network ip-range-start="192.0.2.10" host-netmask="24" host-interface="eth0"><port-mapping id="http" port="80" internal-port="8080"/></network>
        <storage><storage-mapping id="logs" source-dir-root="/var/log/web" target-dir="/var/log" options="rw"/></storage>
      </bundle>
      <bundle id="db">
        <podman image="registry.example.com/db:1"/>
        <network control-port="3123"/>
        <primitive id="galera" class="ocf" provider="heartbeat" type="galera"/>
      </bundle>
      <primitive id="edge" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="mail" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="mail-params">
          <nvpair id="mail-config" name="config" value="/srv/mail.xml"/>
          <nvpair id="mail-transport" name="migration_transport" value="ssh"/>
        </instance_attributes>
        <meta_attributes id="mail-meta">
          <nvpair id="mail-node" name="remote-node" value="mail-guest"/>
          <nvpair id="mail-address" name="remote-addr" value="192.0.2.30"/>
        </meta_attributes>
        <operations><op id="mail-stop" name="stop" interval="0" timeout="90s"/></operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="web-not-on-edge" rsc="web" node="edge" score="-INFINITY"/>
      <rsc_location id="proxy-not-in-mail" rsc="proxy" node="mail-guest" score="-INFINITY"/>
      <rsc_location id="edge-from-alpha" rsc="edge" node="alpha" score="100"/>
      <rsc_order id="proxy-first" first="proxy" then="web"/>
    </constraints>
  </configuration>
</cib>
