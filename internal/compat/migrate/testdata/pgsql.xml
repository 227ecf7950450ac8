<configuration>
  <resources>
    <clone id="db">
      <meta_attributes id="db-meta">
        <nvpair id="promotable" name="promotable" value="true"/>
        <nvpair id="notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="pg" class="ocf" provider="heartbeat" type="pgsql">
        <instance_attributes id="pg-params">
          <nvpair id="pgctl" name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
          <nvpair id="psql" name="psql" value="/usr/lib/postgresql/15/bin/psql"/>
          <nvpair id="pgdata" name="pgdata" value="/var/lib/postgresql/ha/data"/>
          <nvpair id="tmpdir" name="tmpdir" value="/var/lib/postgresql/ha/agent"/>
          <nvpair id="logfile" name="logfile" value="/var/log/postgresql/ha.log"/>
          <nvpair id="socketdir" name="socketdir" value="/run/postgresql"/>
          <nvpair id="rep_mode" name="rep_mode" value="sync"/>
          <nvpair id="node_list" name="node_list" value="NODES"/>
          <nvpair id="master_ip" name="master_ip" value="10.77.1.100"/>
        </instance_attributes>
        <operations>
          <op id="pg-monitor" name="monitor" interval="4s"/>
          <op id="pg-monitor-promoted" name="monitor" interval="3s" role="Promoted"/>
        </operations>
      </primitive>
    </clone>
    <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="address-params">
        <nvpair id="ip" name="ip" value="10.77.1.100"/>
        <nvpair id="mask" name="cidr_netmask" value="24"/>
      </instance_attributes>
      <operations><op id="address-monitor" name="monitor" interval="10s"/></operations>
    </primitive>
  </resources>
  <constraints>
    <rsc_colocation id="address-with-primary" rsc="address" with-rsc="db" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="promote-then-address" first="db" first-action="promote" then="address" then-action="start" symmetrical="false"/>
  </constraints>
</configuration>
