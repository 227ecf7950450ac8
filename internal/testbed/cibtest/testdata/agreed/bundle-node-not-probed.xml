<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1">
    <utilization id="b3">
     <nvpair id="p4" name="cpu" value="3"/>
     <nvpair id="p5" name="memory" value="0"/>
    </utilization>
   </node>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
   <node id="4" uname="n4">
    <instance_attributes id="b10">
     <nvpair id="p11" name="site" value="B"/>
    </instance_attributes>
    <utilization id="b12">
     <nvpair id="p13" name="cpu" value="8"/>
     <nvpair id="p14" name="memory" value="1100"/>
    </utilization>
   </node>
   <node id="5" uname="n5">
    <instance_attributes id="b16">
     <nvpair id="p17" name="weight" value="99"/>
    </instance_attributes>
   </node>
   <node id="6" uname="n6">
    <instance_attributes id="b19">
     <nvpair id="p20" name="site" value="a"/>
    </instance_attributes>
   </node>
  </nodes>
  <resources>
   <primitive id="fence22" class="stonith" type="fence_xvm">
    <operations>
     <op id="op23" name="monitor" interval="10s" timeout="20s"/>
    </operations>
   </primitive>
   <bundle id="bundle24">
    <docker image="x:latest" replicas="1" promoted-max="1"/>
    <network ip-range-start="192.168.122.131" control-port="9999"/>
    <primitive id="r25" class="ocf" provider="pacemaker" type="Stateful">
     <instance_attributes id="b26">
      <nvpair id="p27" name="fake" value="x2"/>
     </instance_attributes>
     <meta_attributes id="b28">
      <nvpair id="p29" name="failure-timeout" value="60s"/>
     </meta_attributes>
     <operations>
      <op id="op30" name="monitor" interval="10s" role="Promoted" timeout="20s"/>
      <op id="op31" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
      <op id="op32" name="start" interval="0s" timeout="40s"/>
     </operations>
    </primitive>
   </bundle>
   <clone id="c33">
    <meta_attributes id="b34">
     <nvpair id="p35" name="priority" value="5"/>
     <nvpair id="p36" name="resource-stickiness" value="100"/>
     <nvpair id="p37" name="migration-threshold" value="2"/>
     <nvpair id="p38" name="multiple-active" value="block"/>
     <nvpair id="p39" name="promotable" value="true"/>
    </meta_attributes>
    <primitive id="r40" class="ocf" provider="pacemaker" type="Stateful">
     <instance_attributes id="b41">
      <nvpair id="p42" name="fake" value="x1"/>
     </instance_attributes>
     <meta_attributes id="b43">
      <nvpair id="p44" name="target-role" value="Stopped"/>
     </meta_attributes>
     <operations>
      <op id="op45" name="monitor" interval="10s" role="Promoted" timeout="20s" on-fail="demote"/>
      <op id="op46" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_colocation id="col48" score="INFINITY">
    <resource_set id="set49">
     <resource_ref id="fence22"/>
     <resource_ref id="c33"/>
    </resource_set>
   </rsc_colocation>
   <rsc_location id="loc50" rsc="fence22" node="n1" score="-1"/>
   <rsc_order id="ord51" first="fence22" then="c33"/>
   <rsc_location id="loc54" rsc="bundle24" node="n3" score="100" role="Promoted"/>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="b1">
    <nvpair id="p2" name="migration-threshold" value="3"/>
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b6">
     <nvpair id="p56" name="master-r40" value="-5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence22" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence22_last_0" operation_key="fence22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r40_monitor_10000" operation_key="r40_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;4:4:8:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="8" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="offline" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b7"/>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="fence22" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence22_last_0" operation_key="fence22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r40_monitor_11000" operation_key="r40_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b8">
     <nvpair id="p9" name="#health-disk" value="yellow"/>
     <nvpair id="p57" name="master-r40" value="INFINITY"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="fence22" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence22_last_0" operation_key="fence22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="bundle24-ip-192.168.122.131" class="ocf" provider="heartbeat" type="IPaddr2">
      <lrm_rsc_op id="bundle24-ip-192.168.122.131_last_0" operation_key="bundle24-ip-192.168.122.131_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="c5183883935b20b63fc44b8f92e6f664"/>
      <lrm_rsc_op id="bundle24-ip-192.168.122.131_monitor_60000" operation_key="bundle24-ip-192.168.122.131_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="3" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="3e9b8e637e11ee0e7e915560494ae39a"/>
     </lrm_resource>
     <lrm_resource id="bundle24-docker-0" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle24-docker-0_last_0" operation_key="bundle24-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="322e3d5056bede0b2d69a3dc29709f39"/>
      <lrm_rsc_op id="bundle24-docker-0_monitor_60000" operation_key="bundle24-docker-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="5" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="9355914a842a3bc14c001efbae240cad"/>
     </lrm_resource>
     <lrm_resource id="bundle24-0" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="bundle24-0_last_0" operation_key="bundle24-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="bundle24-0_monitor_30000" operation_key="bundle24-0_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="7" rc-code="0" op-status="0" interval="30000" last-rc-change="1782863000" op-digest="039dfa92620d65de0a455ebf46bf1bb6"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_start_0" operation="start" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r40_monitor_11000" operation_key="r40_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="10:10:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;10:10:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="10" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="4">
    <instance_attributes id="b15"/>
   </transient_attributes>
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="fence22" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence22_last_0" operation_key="fence22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r40_monitor_11000" operation_key="r40_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="5">
    <instance_attributes id="b18"/>
   </transient_attributes>
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="fence22" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence22_last_0" operation_key="fence22_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="fence22_monitor_10000" operation_key="fence22_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r40_monitor_11000" operation_key="r40_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="6" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="6" uname="n6" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="6">
    <instance_attributes id="b21"/>
   </transient_attributes>
   <lrm id="6">
    <lrm_resources>
     <lrm_resource id="fence22" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence22_last_0" operation_key="fence22_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r40_monitor_11000" operation_key="r40_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n6" call-id="4" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="bundle24-0" uname="bundle24-0" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="bundle24-0">
    <instance_attributes id="b55"/>
   </transient_attributes>
   <lrm id="bundle24-0">
    <lrm_resources>
     <lrm_resource id="r25" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r25_last_0" operation_key="r25_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="bundle24-0" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r25_monitor_10000" operation_key="r25_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;3:3:8:0abcdef0-1234-5678-9abc-def012345678" on_node="bundle24-0" call-id="3" rc-code="8" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
