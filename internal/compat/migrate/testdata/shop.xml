<configuration>
  <resources>
    <group id="site">
      <primitive id="cache" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="cache-params">
          <nvpair id="device" name="device" value="shop-cache"/>
          <nvpair id="directory" name="directory" value="/run/shop-cache"/>
          <nvpair id="fstype" name="fstype" value="tmpfs"/>
          <nvpair id="unmount" name="force_unmount" value="safe"/>
        </instance_attributes>
        <operations><op id="cache-monitor" name="monitor" interval="20s"/></operations>
      </primitive>
      <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="address-params">
          <nvpair id="ip" name="ip" value="10.77.1.100"/>
          <nvpair id="mask" name="cidr_netmask" value="24"/>
        </instance_attributes>
        <operations><op id="address-monitor" name="monitor" interval="10s"/></operations>
      </primitive>
      <primitive id="shop" class="ocf" provider="test" type="shop">
        <operations><op id="shop-monitor" name="monitor" interval="10s"/></operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="cli-prefer-site" rsc="site" role="Started" node="host2" score="INFINITY"/>
  </constraints>
</configuration>
