<configuration>
  <resources>
    <group id="site">
      <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="address-params">
          <nvpair id="ip" name="ip" value="10.77.1.100"/>
          <nvpair id="mask" name="cidr_netmask" value="24"/>
        </instance_attributes>
        <operations><op id="address-monitor" name="monitor" interval="10s"/></operations>
      </primitive>
      <primitive id="nginx" class="systemd" type="nginx">
        <operations>
          <op id="nginx-monitor" name="monitor" interval="10s"/>
          <op id="nginx-start" name="start" interval="0" timeout="100s"/>
          <op id="nginx-stop" name="stop" interval="0" timeout="100s"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_ticket id="site-needs-west" rsc="site" ticket="west" loss-policy="stop"/>
  </constraints>
</configuration>
