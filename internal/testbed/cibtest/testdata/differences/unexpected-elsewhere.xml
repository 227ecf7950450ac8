<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b71">
    <nvpair id="v72" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b67">
     <nvpair id="v68" name="multiple-active" value="stop_unexpected"/>
    </meta_attributes>
    <operations>
     <op id="a-m-10s-" name="monitor" interval="10s"/>
    </operations>
   </primitive>
   <primitive id="b" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="b-m-10s-" name="monitor" interval="10s"/>
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="l69" rsc="a" node="n3" score="INFINITY"/>
   <rsc_order id="o70" first="a" then="b"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b73"/>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:101:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:101:0:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="a_monitor_10000" operation_key="a_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:102:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:102:0:0abcdef0-1234-5678-9abc-def012345678" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" crm_feature_set="3.16.1" transition-key="9:109:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:109:0:0abcdef0-1234-5678-9abc-def012345678" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="b_monitor_10000" operation_key="b_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="10:110:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;10:110:0:0abcdef0-1234-5678-9abc-def012345678" call-id="10" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b74"/>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:101:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:101:0:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="a_monitor_10000" operation_key="a_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:102:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:102:0:0abcdef0-1234-5678-9abc-def012345678" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="b_last_0" operation_key="b_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="9:109:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;9:109:7:0abcdef0-1234-5678-9abc-def012345678" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b75"/>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:101:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:101:7:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="b_last_0" operation_key="b_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="9:109:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;9:109:7:0abcdef0-1234-5678-9abc-def012345678" call-id="9" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
