<configuration>
  <resources>
    <clone id="db">
      <meta_attributes id="db-meta">
        <nvpair id="promotable" name="promotable" value="true"/>
        <nvpair id="notify" name="notify" value="true"/>
      </meta_attributes>
      <primitive id="pg" class="ocf" provider="heartbeat" type="pgsqlms">
        <instance_attributes id="pg-params">
          <nvpair id="bindir" name="bindir" value="/usr/lib/postgresql/15/bin"/>
          <nvpair id="pgdata" name="pgdata" value="/var/lib/postgresql/ha/data"/>
          <nvpair id="pghost" name="pghost" value="/run/postgresql"/>
        </instance_attributes>
        <operations>
          <op id="pg-primary" name="monitor" interval="7s" role="Promoted"/>
          <op id="pg-replica" name="monitor" interval="8s" role="Unpromoted"/>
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
    <rsc_colocation id="with-primary" rsc="address" with-rsc="db" with-rsc-role="Promoted" score="INFINITY"/>
    <rsc_order id="up" first="db" first-action="promote" then="address" then-action="start" symmetrical="false"/>
    <rsc_order id="down" first="db" first-action="demote" then="address" then-action="stop" symmetrical="false"/>
  </constraints>
</configuration>
