<cib validate-with="pacemaker-3.7"><configuration>
  <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/><node id="3" uname="gamma"/></nodes>
  <resources>
    <template id="pdu" class="stonith" type="fence_apc">
      <instance_attributes id="a"><nvpair id="a0" name="ip" value="10.0.9.1"/><nvpair id="a1" name="username" value="apc"/></instance_attributes>
    </template>
    <primitive id="retired" template="pdu">
      <instance_attributes id="b"><nvpair id="b0" name="password" value="lrm://"/><nvpair id="b1" name="ip" value="10.0.9.2"/></instance_attributes>
      <meta_attributes id="c"><nvpair id="c0" name="target-role" value="Stopped"/></meta_attributes>
    </primitive>
    <primitive id="vm" class="stonith" type="fence_pve">
      <instance_attributes id="d"><nvpair id="d0" name="plug" value="101"/></instance_attributes>
    </primitive>
  </resources>
</configuration></cib>
