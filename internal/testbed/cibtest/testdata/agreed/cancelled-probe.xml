<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b385">
    <nvpair id="v386" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="a-m-10s-" name="monitor" interval="10s"/>
    </operations>
   </primitive>
   <primitive id="b" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="b-m-10s-" name="monitor" interval="10s"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b387"/>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:105:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="1:2;5:105:7:0abcdef0-1234-5678-9abc-def012345678" call-id="5" rc-code="2" op-status="1" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="b_last_0" operation_key="b_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:101:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:101:7:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b388"/>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:101:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:101:7:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="b_last_0" operation_key="b_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:101:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:101:7:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
