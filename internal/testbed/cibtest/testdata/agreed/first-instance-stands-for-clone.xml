<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <clone id="c24">
    <meta_attributes id="b25">
     <nvpair id="p26" name="globally-unique" value="true"/>
     <nvpair id="p27" name="clone-node-max" value="2"/>
    </meta_attributes>
    <primitive id="r31" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <clone id="c34">
    <meta_attributes id="b35">
     <nvpair id="p37" name="promotable" value="true"/>
     <nvpair id="p38" name="interleave" value="true"/>
    </meta_attributes>
    <group id="g39">
     <primitive id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <instance_attributes id="b41">
       <nvpair id="p42" name="fake" value="x1"/>
      </instance_attributes>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints>
   <rsc_order id="ord47" first="c24" then="c34"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r31:1" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r31:1_last_0" operation_key="r31:1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r31:1_monitor_10000" operation_key="r31:1_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r40" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r40_last_0" operation_key="r40_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
