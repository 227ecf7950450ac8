<cib validate-with="pacemaker-1.2" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="n1">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="o-fencing" name="stonith-enabled" value="false"/>
        <nvpair id="o-stickiness" name="default-resource-stickiness" value="10"/>
        <nvpair id="o-votes" name="expected-quorum-votes" value="2"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="n1" uname="n1"/>
      <node id="n2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="stays" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="moves" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="less" rsc="stays" node="n1" score="5"/>
      <rsc_location id="more" rsc="moves" node="n1" score="15"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="n1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="n1"><lrm_resources>
        <lrm_resource id="stays" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="stays_monitor_0" operation="monitor" call-id="1" rc-code="7" op-status="0" interval="0" transition-key="1:1:7:u" transition-magic="0:7;1:1:7:u"/>
        </lrm_resource>
        <lrm_resource id="moves" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="moves_monitor_0" operation="monitor" call-id="2" rc-code="7" op-status="0" interval="0" transition-key="2:1:7:u" transition-magic="0:7;2:1:7:u"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="n2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="n2"><lrm_resources>
        <lrm_resource id="stays" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="stays_start_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-key="3:1:0:u" transition-magic="0:0;3:1:0:u"/>
        </lrm_resource>
        <lrm_resource id="moves" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="moves_start_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0" transition-key="4:1:0:u" transition-magic="0:0;4:1:0:u"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
