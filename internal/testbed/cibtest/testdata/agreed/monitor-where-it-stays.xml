<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o1" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="r70" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="m">
     <nvpair id="m1" name="is-managed" value="false"/>
    </meta_attributes>
    <operations>
     <op id="op1" name="monitor" interval="10s"/>
     <op id="op2" name="monitor" interval="30s" role="Stopped"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r70" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r70_last_0" operation_key="r70_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r70" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r70_last_0" operation_key="r70_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
