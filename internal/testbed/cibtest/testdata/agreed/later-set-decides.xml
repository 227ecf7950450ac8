<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="fence18" class="stonith" type="fence_xvm"/>
   <primitive id="remote22" class="ocf" provider="pacemaker" type="remote"/>
   <primitive id="r30" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b31">
     <nvpair id="p32" name="priority" value="1"/>
    </meta_attributes>
   </primitive>
   <bundle id="bundle34">
    <docker image="x:latest"/>
   </bundle>
  </resources>
  <constraints>
   <rsc_order id="ord45" first="tag41" then="r30" first-action="promote" then-action="stop"/>
  </constraints>
  <tags>
   <tag id="tag41">
    <obj_ref id="bundle34"/>
   </tag>
  </tags>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r30" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r30_last_failure_0" operation_key="r30_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:5;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="5" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r30_last_0" operation_key="r30_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:5;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="5" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
