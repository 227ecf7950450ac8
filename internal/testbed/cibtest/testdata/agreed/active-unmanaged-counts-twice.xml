<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="5" uname="n5"/>
  </nodes>
  <resources>
   <clone id="c239">
    <meta_attributes id="b240">
     <nvpair id="p243" name="clone-max" value="2"/>
    </meta_attributes>
    <group id="g245">
     <primitive id="r246" class="ocf" provider="pacemaker" type="Dummy"/>
     <primitive id="r251" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="b252">
       <nvpair id="p254" name="is-managed" value="false"/>
      </meta_attributes>
      <operations>
       <op id="op256" name="monitor" interval="10s"/>
      </operations>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r246" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r246_last_0" operation_key="r246_start_0" operation="start" crm_feature_set="3.16.1" transition-key="37:37:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;37:37:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="37" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r246_monitor_10000" operation_key="r246_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="38:38:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="1:0;38:38:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="38" rc-code="0" op-status="1" interval="10000" last-rc-change="1700000000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
     <lrm_resource id="r251" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r251_last_0" operation_key="r251_start_0" operation="start" crm_feature_set="3.16.1" transition-key="39:39:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;39:39:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="39" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r251_monitor_10000" operation_key="r251_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="40:40:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;40:40:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="40" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r246" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r246_last_0" operation_key="r246_start_0" operation="start" crm_feature_set="3.16.1" transition-key="30:30:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;30:30:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="30" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r246_monitor_10000" operation_key="r246_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="31:31:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;31:31:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="31" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="r251" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r251_last_failure_0" operation_key="r251_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="33:33:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="4:1;33:33:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="33" rc-code="1" op-status="4" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r251_last_0" operation_key="r251_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="33:33:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="4:1;33:33:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="33" rc-code="1" op-status="4" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
