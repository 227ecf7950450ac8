<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="no-quorum-policy" value="demote"/>
    <nvpair id="p3" name="placement-strategy" value="balanced"/>
    <nvpair id="p4" name="node-health-base" value="10"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1">
    <instance_attributes id="b5">
     <nvpair id="p6" name="site" value="B"/>
    </instance_attributes>
   </node>
  </nodes>
  <resources>
   <primitive id="fence8" class="stonith" type="fence_xvm">
    <meta_attributes id="b9">
     <nvpair id="p10" name="is-managed" value="false"/>
    </meta_attributes>
    <operations>
     <op id="op11" name="monitor" interval="10s" timeout="20s"/>
     <op id="op12" name="start" interval="0s" timeout="40s"/>
    </operations>
   </primitive>
   <clone id="c13">
    <meta_attributes id="b14">
     <nvpair id="p15" name="resource-stickiness" value="-10"/>
     <nvpair id="p16" name="promotable" value="true"/>
     <nvpair id="p17" name="clone-max" value="3"/>
    </meta_attributes>
    <primitive id="r18" class="ocf" provider="pacemaker" type="Stateful">
     <instance_attributes id="b19">
      <nvpair id="p20" name="fake" value="x1"/>
     </instance_attributes>
     <meta_attributes id="b21">
      <nvpair id="p22" name="migration-threshold" value="5"/>
     </meta_attributes>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_colocation id="col23" score="INFINITY">
    <resource_set id="set25" sequential="false" role="Promoted">
     <resource_ref id="c13"/>
    </resource_set>
    <resource_set id="set24">
     <resource_ref id="fence8"/>
    </resource_set>
   </rsc_colocation>
   <rsc_location id="loc27" rsc="fence8" resource-discovery="exclusive" node="n1" score="1"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b7">
     <nvpair id="p28" name="master-r18" value="100"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence8" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence8_last_0" operation_key="fence8_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r18" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r18_last_0" operation_key="r18_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
