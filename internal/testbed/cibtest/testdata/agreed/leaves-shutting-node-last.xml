<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <clone id="c32">
    <primitive id="r35" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b36">
      <nvpair id="p37" name="allow-migrate" value="true"/>
     </meta_attributes>
    </primitive>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b6">
     <nvpair id="p7" name="shutdown" value="1700000000"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r35" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r35_last_0" operation_key="r35_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="fence26" class="stonith" type="fence_ipmilan">
      <lrm_rsc_op id="fence26_monitor_10000" operation_key="fence26_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="cb36cd68200c7f3697838d14c14db0d1"/>
      <lrm_rsc_op id="fence26_last_failure_0" operation_key="fence26_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:2;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="4" rc-code="2" op-status="0" interval="0" last-rc-change="1782863000"/>
      <lrm_rsc_op id="fence26_last_0" operation_key="fence26_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:2;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="4" rc-code="2" op-status="0" interval="0" last-rc-change="1782863000"/>
     </lrm_resource>
     <lrm_resource id="r35" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r35_last_0" operation_key="r35_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
