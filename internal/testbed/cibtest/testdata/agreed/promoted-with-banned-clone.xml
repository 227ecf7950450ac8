<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence8" class="stonith" type="fence_xvm"/>
   <primitive id="r12" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r16" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r21" class="ocf" provider="pacemaker" type="Dummy"/>
   <clone id="c26">
    <primitive id="r27" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <clone id="c34">
    <meta_attributes id="b35">
     <nvpair id="p36" name="promotable" value="true"/>
    </meta_attributes>
    <primitive id="r37" class="ocf" provider="pacemaker" type="Stateful">
     <operations>
      <op id="op39" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_colocation id="col51" score="INFINITY">
    <resource_set id="set53" role="Promoted">
     <resource_ref id="c34"/>
    </resource_set>
    <resource_set id="set52" sequential="true">
     <resource_ref id="c26"/>
    </resource_set>
   </rsc_colocation>
   <rsc_location id="loc55" rsc="c26" node="n1" score="-INFINITY"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b7">
     <nvpair id="p58" name="master-r37" value="5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence8" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence8_last_0" operation_key="fence8_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r12" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r12_last_0" operation_key="r12_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r12_monitor_10000" operation_key="r12_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r16" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r16_last_0" operation_key="r16_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r21" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r21_last_0" operation_key="r21_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r21_monitor_10000" operation_key="r21_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r27" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r27_last_0" operation_key="r27_start_0" operation="start" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r27_monitor_10000" operation_key="r27_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="9" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r37" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r37_last_0" operation_key="r37_start_0" operation="start" crm_feature_set="3.16.1" transition-key="10:10:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;10:10:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r37_monitor_11000" operation_key="r37_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="11" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
