<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
    <nvpair id="p3" name="no-quorum-policy" value="demote"/>
    <nvpair id="p4" name="node-health-strategy" value="progressive"/>
    <nvpair id="p5" name="shutdown-lock" value="true"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2">
    <utilization id="b7">
     <nvpair id="p8" name="cpu" value="1"/>
     <nvpair id="p9" name="memory" value="1300"/>
    </utilization>
   </node>
   <node id="3" uname="n3">
    <utilization id="b11">
     <nvpair id="p12" name="cpu" value="3"/>
     <nvpair id="p13" name="memory" value="200"/>
    </utilization>
   </node>
   <node id="4" uname="n4">
    <instance_attributes id="b15">
     <nvpair id="p16" name="site" value="a"/>
    </instance_attributes>
   </node>
   <node id="5" uname="n5">
    <utilization id="b18">
     <nvpair id="p19" name="cpu" value="3"/>
     <nvpair id="p20" name="memory" value="1000"/>
    </utilization>
   </node>
  </nodes>
  <resources>
   <primitive id="r22" class="ocf" provider="pacemaker" type="Dummy">
    <instance_attributes id="b23">
     <nvpair id="p24" name="fake" value="x0"/>
    </instance_attributes>
    <meta_attributes id="b25">
     <nvpair id="p26" name="resource-stickiness" value="100"/>
    </meta_attributes>
    <operations>
     <op id="op27" name="monitor" interval="10s" timeout="20s"/>
     <op id="op28" name="start" interval="0s" timeout="40s" on-fail="standby"/>
    </operations>
   </primitive>
   <clone id="c29">
    <meta_attributes id="b30">
     <nvpair id="p31" name="promotable" value="true"/>
     <nvpair id="p32" name="interleave" value="true"/>
     <nvpair id="p33" name="ordered" value="true"/>
    </meta_attributes>
    <primitive id="r34" class="ocf" provider="pacemaker" type="Stateful">
     <operations>
      <op id="op35" name="monitor" interval="10s" role="Promoted" timeout="20s"/>
      <op id="op36" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
      <op id="op37" name="stop" interval="0s" timeout="40s"/>
     </operations>
    </primitive>
   </clone>
   <bundle id="bundle38">
    <docker image="x:latest" replicas="2"/>
    <network ip-range-start="192.168.122.131" control-port="9999"/>
   </bundle>
   <bundle id="bundle39">
    <docker image="x:latest" replicas="2"/>
    <network control-port="9999"/>
   </bundle>
   <primitive id="remote40" class="ocf" provider="pacemaker" type="remote">
    <instance_attributes id="b41">
     <nvpair id="p42" name="server" value="10.0.0.1"/>
    </instance_attributes>
    <operations>
     <op id="op43" name="monitor" interval="10s" timeout="20s"/>
    </operations>
   </primitive>
   <primitive id="r45" class="ocf" provider="pacemaker" type="Dummy">
    <instance_attributes id="b46">
     <nvpair id="p47" name="fake" value="x1"/>
    </instance_attributes>
    <operations>
     <op id="op48" name="monitor" interval="10s" timeout="20s" on-fail="standby"/>
     <op id="op49" name="start" interval="0s" timeout="40s"/>
    </operations>
   </primitive>
   <bundle id="bundle50">
    <docker image="x:latest" replicas="3" promoted-max="1"/>
    <network ip-range-start="192.168.122.131" control-port="9999"/>
    <primitive id="r51" class="ocf" provider="pacemaker" type="Stateful">
     <meta_attributes id="b52">
      <nvpair id="p53" name="resource-stickiness" value="100"/>
     </meta_attributes>
     <utilization id="b54">
      <nvpair id="p55" name="cpu" value="4"/>
     </utilization>
    </primitive>
   </bundle>
   <bundle id="bundle56">
    <docker image="x:latest" replicas="3" promoted-max="1"/>
    <network control-port="9999"/>
    <primitive id="r57" class="ocf" provider="pacemaker" type="Stateful">
     <meta_attributes id="b58">
      <nvpair id="p59" name="migration-threshold" value="5"/>
     </meta_attributes>
     <operations>
      <op id="op60" name="stop" interval="0s" timeout="40s"/>
     </operations>
    </primitive>
   </bundle>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b6"/>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r22" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r22_last_0" operation_key="r22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
     </lrm_resource>
     <lrm_resource id="r34" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r34_last_failure_0" operation_key="r34_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;2:2:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="8" op-status="0" interval="0" last-rc-change="1700000000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="r34_last_0" operation_key="r34_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;2:2:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="8" op-status="0" interval="0" last-rc-change="1700000000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="r34_monitor_10000" operation_key="r34_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;3:3:8:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="8" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="bundle39-docker-0" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle39-docker-0_last_0" operation_key="bundle39-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="88b26f171161e4acee17a139e028c922"/>
      <lrm_rsc_op id="bundle39-docker-0_monitor_60000" operation_key="bundle39-docker-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="cec1a8e62761dbcf8b5a4d9aa6bf1649"/>
     </lrm_resource>
     <lrm_resource id="remote40" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote40_last_0" operation_key="remote40_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;6:6:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="8105794abb1dccec28434224d8d6b185" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r45" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r45_last_0" operation_key="r45_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;7:7:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="bundle50-ip-192.168.122.133" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="bundle50-ip-192.168.122.133_last_0" operation_key="bundle50-ip-192.168.122.133_start_0" operation="start" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="d6acdf2c7b12a52dd8cd0b17237669a8"/>
      <lrm_rsc_op id="bundle50-ip-192.168.122.133_monitor_60000" operation_key="bundle50-ip-192.168.122.133_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="9" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="bbb153c47c73625b43a43d1e555f1844"/>
     </lrm_resource>
     <lrm_resource id="bundle50-docker-2" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle50-docker-2_last_0" operation_key="bundle50-docker-2_start_0" operation="start" crm_feature_set="3.16.1" transition-key="10:10:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;10:10:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="bundle50-docker-2_monitor_60000" operation_key="bundle50-docker-2_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="11" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="783f1297b8cd22773efe014a86fb4831"/>
     </lrm_resource>
     <lrm_resource id="bundle50-2" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="bundle50-2_last_0" operation_key="bundle50-2_start_0" operation="start" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="7557a78dd63ce4c65d8c11dedd989a74"/>
      <lrm_rsc_op id="bundle50-2_monitor_30000" operation_key="bundle50-2_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="13:13:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;13:13:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="13" rc-code="0" op-status="0" interval="30000" last-rc-change="1782863000" op-digest="712ee29a6c182562060ccfbab6326030"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b10">
     <nvpair id="p61" name="master-r34" value="5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r22" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r22_last_0" operation_key="r22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
     </lrm_resource>
     <lrm_resource id="r34" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r34_last_0" operation_key="r34_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r34_monitor_11000" operation_key="r34_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
     </lrm_resource>
     <lrm_resource id="bundle38-ip-192.168.122.132" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="bundle38-ip-192.168.122.132_last_0" operation_key="bundle38-ip-192.168.122.132_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="3274e4cc338ad438fe14ce41c7b83160"/>
      <lrm_rsc_op id="bundle38-ip-192.168.122.132_monitor_60000" operation_key="bundle38-ip-192.168.122.132_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="6" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="6ea9fe2ae3d74bbe57092f8d47870512"/>
     </lrm_resource>
     <lrm_resource id="bundle38-docker-1" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle38-docker-1_last_0" operation_key="bundle38-docker-1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="739b22f08a621485bd4e39fdb2ec5032"/>
      <lrm_rsc_op id="bundle38-docker-1_monitor_60000" operation_key="bundle38-docker-1_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="8" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="38469c21eb78d76149a7888887d68e83"/>
     </lrm_resource>
     <lrm_resource id="bundle39-docker-1" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle39-docker-1_last_0" operation_key="bundle39-docker-1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="88b26f171161e4acee17a139e028c922"/>
      <lrm_rsc_op id="bundle39-docker-1_monitor_60000" operation_key="bundle39-docker-1_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="10:10:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;10:10:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="10" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="cec1a8e62761dbcf8b5a4d9aa6bf1649"/>
     </lrm_resource>
     <lrm_resource id="remote40" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote40_last_0" operation_key="remote40_start_0" operation="start" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="8105794abb1dccec28434224d8d6b185"/>
      <lrm_rsc_op id="remote40_monitor_10000" operation_key="remote40_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="12" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
     </lrm_resource>
     <lrm_resource id="r45" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r45_last_0" operation_key="r45_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="13:13:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;13:13:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="13" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
     </lrm_resource>
     <lrm_resource id="bundle50-ip-192.168.122.132" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="bundle50-ip-192.168.122.132_last_0" operation_key="bundle50-ip-192.168.122.132_start_0" operation="start" crm_feature_set="3.16.1" transition-key="14:14:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;14:14:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="14" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="bundle50-ip-192.168.122.132_monitor_60000" operation_key="bundle50-ip-192.168.122.132_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="15:15:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;15:15:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="15" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="6ea9fe2ae3d74bbe57092f8d47870512"/>
     </lrm_resource>
     <lrm_resource id="bundle50-docker-1" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle50-docker-1_last_failure_0" operation_key="bundle50-docker-1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="16:16:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;16:16:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="16" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="feb83e0d3ddd26331fadf4db2b5c9a7a"/>
      <lrm_rsc_op id="bundle50-docker-1_last_0" operation_key="bundle50-docker-1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="16:16:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;16:16:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="16" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="feb83e0d3ddd26331fadf4db2b5c9a7a"/>
      <lrm_rsc_op id="bundle50-docker-1_monitor_60000" operation_key="bundle50-docker-1_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="17:17:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;17:17:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="17" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
     </lrm_resource>
     <lrm_resource id="bundle50-1" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="bundle50-1_last_0" operation_key="bundle50-1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="19:19:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;19:19:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="19" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="98c4879a95dbe1b4a991ce576dd25733"/>
      <lrm_rsc_op id="bundle50-1_monitor_30000" operation_key="bundle50-1_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="20:20:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;20:20:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="20" rc-code="0" op-status="0" interval="30000" last-rc-change="1782863000" op-digest="3ad2e1d8539d1e6893d4a32eaae0c4de"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b14">
     <nvpair id="p62" name="master-r34" value="100"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r22" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r22_last_0" operation_key="r22_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r22_monitor_10000" operation_key="r22_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="0644a4ae2e79f4b66051ac5f4e6c60ee"/>
     </lrm_resource>
     <lrm_resource id="r34" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r34_last_0" operation_key="r34_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r34_monitor_11000" operation_key="r34_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="5" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="bundle38-ip-192.168.122.131" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="bundle38-ip-192.168.122.131_last_0" operation_key="bundle38-ip-192.168.122.131_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="c5183883935b20b63fc44b8f92e6f664"/>
      <lrm_rsc_op id="bundle38-ip-192.168.122.131_monitor_60000" operation_key="bundle38-ip-192.168.122.131_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="7" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="3e9b8e637e11ee0e7e915560494ae39a"/>
     </lrm_resource>
     <lrm_resource id="bundle38-docker-0" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle38-docker-0_last_0" operation_key="bundle38-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="668852447707f48fa6371578b954dea8"/>
      <lrm_rsc_op id="bundle38-docker-0_monitor_60000" operation_key="bundle38-docker-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="9" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="4efeed3fa1117b18b97204d72d286d7a"/>
     </lrm_resource>
     <lrm_resource id="r45" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r45_last_0" operation_key="r45_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="10:10:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;10:10:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="10" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="bundle50-ip-192.168.122.131" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="bundle50-ip-192.168.122.131_last_0" operation_key="bundle50-ip-192.168.122.131_start_0" operation="start" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="c5183883935b20b63fc44b8f92e6f664"/>
      <lrm_rsc_op id="bundle50-ip-192.168.122.131_monitor_60000" operation_key="bundle50-ip-192.168.122.131_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="12" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="3e9b8e637e11ee0e7e915560494ae39a"/>
     </lrm_resource>
     <lrm_resource id="bundle50-docker-0" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle50-docker-0_last_0" operation_key="bundle50-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="14:14:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;14:14:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="14" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="3ef16b659a666190e5dd338056891fea"/>
      <lrm_rsc_op id="bundle50-docker-0_monitor_60000" operation_key="bundle50-docker-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="15:15:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;15:15:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="15" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="da9ab60cd2d07f9a1ad8d4d848c60c96"/>
     </lrm_resource>
     <lrm_resource id="bundle50-0" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="bundle50-0_last_0" operation_key="bundle50-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="16:16:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;16:16:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="16" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bd3b59fd6cf7aabf0f8a6eed8a0e2a71" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="bundle50-0_monitor_30000" operation_key="bundle50-0_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="17:17:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;17:17:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="17" rc-code="0" op-status="0" interval="30000" last-rc-change="1782863000" op-digest="039dfa92620d65de0a455ebf46bf1bb6"/>
     </lrm_resource>
     <lrm_resource id="bundle56-docker-0" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle56-docker-0_last_0" operation_key="bundle56-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="18:18:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;18:18:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="18" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="7b1430801f3733cb431940d3c837fa19"/>
      <lrm_rsc_op id="bundle56-docker-0_monitor_60000" operation_key="bundle56-docker-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="19:19:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;19:19:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="19" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="616bbaa7567e6638e7987abea1a81266"/>
     </lrm_resource>
     <lrm_resource id="bundle56-0" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="bundle56-0_last_0" operation_key="bundle56-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="21:21:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;21:21:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="0bcc50652c59a6fe2c9933d36c760f8b"/>
      <lrm_rsc_op id="bundle56-0_last_failure_0" operation_key="bundle56-0_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="22:22:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:5;22:22:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="22" rc-code="5" op-status="0" interval="30000" last-rc-change="1700000000" op-digest="ca0c151fd8982f9f71e7f9d90bc96568"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="4" uname="n4" in_ccm="false" crmd="offline" join="down" expected="down">
   <transient_attributes id="4">
    <instance_attributes id="b17"/>
   </transient_attributes>
   <lrm id="4">
    <lrm_resources/>
   </lrm>
  </node_state>
  <node_state id="5" uname="n5" in_ccm="false" crmd="offline" join="down" expected="down">
   <transient_attributes id="5">
    <instance_attributes id="b21"/>
   </transient_attributes>
   <lrm id="5">
    <lrm_resources/>
   </lrm>
  </node_state>
  <node_state id="remote40" uname="remote40" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="remote40">
    <instance_attributes id="b44"/>
   </transient_attributes>
   <lrm id="remote40">
    <lrm_resources>
     <lrm_resource id="r22" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r22_last_0" operation_key="r22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="remote40" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
     </lrm_resource>
     <lrm_resource id="r34" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r34_last_0" operation_key="r34_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote40" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r34_monitor_11000" operation_key="r34_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote40" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r45" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r45_last_0" operation_key="r45_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote40" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r45_monitor_10000" operation_key="r45_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote40" call-id="6" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="bundle50-0" uname="bundle50-0" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="bundle50-0">
    <instance_attributes id="b63">
     <nvpair id="p64" name="master-r51" value="100"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="bundle50-0">
    <lrm_resources>
     <lrm_resource id="r51" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r51_last_0" operation_key="r51_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="bundle50-0" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="bundle50-1" uname="bundle50-1" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="bundle50-1">
    <instance_attributes id="b65"/>
   </transient_attributes>
   <lrm id="bundle50-1">
    <lrm_resources>
     <lrm_resource id="r51" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r51_last_0" operation_key="r51_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="bundle50-1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="bundle50-2" uname="bundle50-2" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="bundle50-2">
    <instance_attributes id="b66"/>
   </transient_attributes>
   <lrm id="bundle50-2">
    <lrm_resources>
     <lrm_resource id="r51" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r51_last_0" operation_key="r51_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="bundle50-2" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="bundle56-0" uname="bundle56-0" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="bundle56-0">
    <instance_attributes id="b67"/>
   </transient_attributes>
   <lrm id="bundle56-0">
    <lrm_resources>
     <lrm_resource id="r57" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r57_last_0" operation_key="r57_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="bundle56-0" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
