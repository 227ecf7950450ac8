<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <template id="tmpl17" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r36" template="tmpl17"/>
   <clone id="c39">
    <meta_attributes id="b40">
     <nvpair id="p43" name="promotable" value="true"/>
    </meta_attributes>
    <group id="g45">
     <primitive id="r48" class="ocf" provider="pacemaker" type="Stateful"/>
    </group>
   </clone>
  </resources>
  <constraints>
   <rsc_colocation id="col63" rsc="c39" rsc-role="Promoted" with-rsc="r36" score="INFINITY"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r48" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r48_last_0" operation_key="r48_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r48_monitor_11000" operation_key="r48_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
