<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="4">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o1" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <primitive id="r34" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="op1" name="stop" interval="0s" on-fail="fence"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="r34" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r34_last_failure_0" operation_key="r34_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="3" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
