<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
    <nvpair id="p3" name="node-health-green" value="5"/>
    <nvpair id="p4" name="shutdown-lock" value="true"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1">
    <instance_attributes id="b5">
     <nvpair id="p6" name="site" value="B"/>
    </instance_attributes>
   </node>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3">
    <instance_attributes id="b9">
     <nvpair id="p10" name="site" value="b"/>
    </instance_attributes>
   </node>
   <node id="4" uname="n4">
    <instance_attributes id="b12">
     <nvpair id="p13" name="weight" value="-40"/>
    </instance_attributes>
    <utilization id="b14">
     <nvpair id="p15" name="cpu" value="5"/>
     <nvpair id="p16" name="memory" value="1200"/>
    </utilization>
   </node>
   <node id="5" uname="n5">
    <instance_attributes id="b18">
     <nvpair id="p19" name="site" value="B"/>
    </instance_attributes>
    <utilization id="b20">
     <nvpair id="p21" name="cpu" value="1"/>
     <nvpair id="p22" name="memory" value="1600"/>
    </utilization>
   </node>
   <node id="6" uname="n6"/>
  </nodes>
  <resources>
   <template id="tmpl26" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b27">
     <nvpair id="p28" name="resource-stickiness" value="100"/>
    </meta_attributes>
   </template>
   <clone id="c29">
    <meta_attributes id="b30">
     <nvpair id="p31" name="promotable" value="true"/>
    </meta_attributes>
    <group id="g32">
     <primitive id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <utilization id="b34">
       <nvpair id="p35" name="cpu" value="4"/>
      </utilization>
      <operations>
       <op id="op36" name="monitor" interval="10s" role="Promoted" timeout="20s"/>
       <op id="op37" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
       <op id="op38" name="start" interval="0s" timeout="40s"/>
      </operations>
     </primitive>
     <primitive id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <utilization id="b40">
       <nvpair id="p41" name="cpu" value="4"/>
      </utilization>
      <operations>
       <op id="op42" name="monitor" interval="10s" role="Promoted" timeout="20s"/>
       <op id="op43" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
      </operations>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b7"/>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r33_last_0" operation_key="r33_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_monitor_10000" operation_key="r33_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;3:3:8:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="8" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r39_last_0" operation_key="r39_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_monitor_10000" operation_key="r39_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;6:6:8:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="8" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b8">
     <nvpair id="p45" name="master-r39" value="-INFINITY"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r33_last_0" operation_key="r33_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_monitor_11000" operation_key="r33_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r39_last_0" operation_key="r39_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_monitor_11000" operation_key="r39_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="4" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b11">
     <nvpair id="p46" name="master-r33" value="-5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r33_last_failure_0" operation_key="r33_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_last_0" operation_key="r33_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_monitor_11000" operation_key="r33_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r39_last_failure_0" operation_key="r39_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_last_0" operation_key="r39_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_monitor_11000" operation_key="r39_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="5" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="4">
    <instance_attributes id="b17">
     <nvpair id="p47" name="master-r39" value="INFINITY"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r33_last_0" operation_key="r33_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_monitor_11000" operation_key="r33_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r39_last_0" operation_key="r39_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_monitor_11000" operation_key="r39_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="5" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="5">
    <instance_attributes id="b23">
     <nvpair id="p24" name="#health-disk" value="green"/>
     <nvpair id="p48" name="master-r33" value="100"/>
     <nvpair id="p49" name="master-r39" value="INFINITY"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r33_last_0" operation_key="r33_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_monitor_11000" operation_key="r33_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r39_last_0" operation_key="r39_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_monitor_11000" operation_key="r39_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="6" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="6" uname="n6" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="6">
    <instance_attributes id="b25"/>
   </transient_attributes>
   <lrm id="6">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r33_last_0" operation_key="r33_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r33_monitor_11000" operation_key="r33_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r39" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r39_last_0" operation_key="r39_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r39_monitor_11000" operation_key="r39_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="5" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
