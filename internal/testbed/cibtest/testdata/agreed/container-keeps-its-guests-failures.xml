<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="no-quorum-policy" value="demote"/>
    <nvpair id="p3" name="placement-strategy" value="balanced"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence5" class="stonith" type="fence_xvm">
    <meta_attributes id="b6">
     <nvpair id="p7" name="resource-stickiness" value="1"/>
    </meta_attributes>
    <operations>
     <op id="op8" name="stop" interval="0s" timeout="40s" on-fail="fence"/>
    </operations>
   </primitive>
   <clone id="c9">
    <meta_attributes id="b10">
     <nvpair id="p11" name="ordered" value="true"/>
     <nvpair id="p12" name="notify" value="true"/>
    </meta_attributes>
    <primitive id="r13" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b14">
      <nvpair id="p15" name="priority" value="10"/>
      <nvpair id="p16" name="is-managed" value="false"/>
      <nvpair id="p17" name="multiple-active" value="stop_only"/>
     </meta_attributes>
     <operations>
      <op id="op18" name="monitor" interval="10s" timeout="20s"/>
      <op id="op19" name="start" interval="0s" timeout="40s"/>
     </operations>
    </primitive>
   </clone>
   <primitive id="r20" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="op21" name="monitor" interval="10s" timeout="20s"/>
    </operations>
   </primitive>
   <primitive id="vm22" class="ocf" provider="heartbeat" type="VirtualDomain">
    <instance_attributes id="b23">
     <nvpair id="p24" name="config" value="/x"/>
    </instance_attributes>
    <operations>
     <op id="op25" name="monitor" interval="10s" timeout="20s"/>
     <op id="op26" name="start" interval="0s" timeout="40s"/>
    </operations>
    <meta_attributes id="b28">
     <nvpair id="p29" name="remote-node" value="guest27"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="loc30" rsc="fence5">
    <rule id="rule31" score="-1" boolean-op="or">
     <date_expression id="expr32" operation="gt" start="2020-01-01"/>
     <expression id="expr33" attribute="#kind" operation="eq" value="remote"/>
    </rule>
   </rsc_location>
   <rsc_order id="ord35" first="fence5" then="c9"/>
   <rsc_colocation id="col36" score="INFINITY">
    <resource_set id="set37">
     <resource_ref id="fence5"/>
    </resource_set>
   </rsc_colocation>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b4">
     <nvpair id="p38" name="fail-count-guest27#monitor_30000" value="INFINITY"/>
     <nvpair id="p39" name="last-failure-guest27#monitor_30000" value="1782863990"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence5" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence5_last_0" operation_key="fence5_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r13" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r13_last_0" operation_key="r13_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;2:2:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r20" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r20_last_0" operation_key="r20_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;3:3:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="vm22" class="ocf" provider="heartbeat" type="VirtualDomain">
      <lrm_rsc_op id="vm22_last_0" operation_key="vm22_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="vm22_monitor_10000" operation_key="vm22_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="dba3899c3d308df19c2befa51f97873c"/>
     </lrm_resource>
     <lrm_resource id="guest27" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="guest27_last_0" operation_key="guest27_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="907cbdc3e79bc66c37f4f7e8c6196875"/>
      <lrm_rsc_op id="guest27_last_failure_0" operation_key="guest27_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="1" op-status="0" interval="30000" last-rc-change="1700000000" op-digest="2af8bf2a7a1a5c2a9857e321f24f3be3"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
