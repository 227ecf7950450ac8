<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="7" uname="n7"/>
   <node id="8" uname="n8"/>
   <node id="9" uname="n9"/>
  </nodes>
  <resources>
   <primitive id="r29" class="ocf" provider="pacemaker" type="Dummy"/>
   <clone id="c37">
    <meta_attributes id="b38">
     <nvpair id="p39" name="priority" value="1"/>
    </meta_attributes>
    <primitive id="r42" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <clone id="c46">
    <meta_attributes id="b47">
     <nvpair id="p50" name="promotable" value="true"/>
    </meta_attributes>
    <primitive id="r52" class="ocf" provider="pacemaker" type="Stateful"/>
   </clone>
   <primitive id="r.x61" class="ocf" provider="pacemaker" type="Dummy">
    <instance_attributes id="b62">
     <nvpair id="p63" name="fake" value="x1"/>
    </instance_attributes>
    <meta_attributes id="b64">
     <nvpair id="p65" name="priority" value="1"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="loc90" rsc="c37" node="n7" score="-INFINITY"/>
   <rsc_colocation id="col105" score="100" rsc="r.x61" with-rsc="c46"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="7" uname="n7" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="9" uname="n9" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="9">
    <lrm_resources>
     <lrm_resource id="r.x61" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r.x61_last_0" operation_key="r.x61_start_0" operation="start" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n9" call-id="8" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r.x61_monitor_10000" operation_key="r.x61_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n9" call-id="9" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
