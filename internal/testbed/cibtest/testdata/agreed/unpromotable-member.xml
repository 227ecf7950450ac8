<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b342">
    <nvpair id="v343" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <clone id="k">
    <meta_attributes id="b340">
     <nvpair id="v341" name="promotable" value="true"/>
    </meta_attributes>
    <group id="g">
     <primitive id="c" class="systemd" type="Dummy">
      <operations>
       <op id="c-m-10s-" name="monitor" interval="10s"/>
      </operations>
     </primitive>
     <primitive id="z" class="ocf" provider="pacemaker" type="Stateful"/>
    </group>
   </clone>
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="a-m-10s-" name="monitor" interval="10s"/>
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_order id="o320" first="c" then="a"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b344">
     <nvpair id="v345" name="master-z" value="10"/>
     <nvpair id="v346" name="master-c" value="5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="z" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="z_last_0" operation_key="z_start_0" operation="start" crm_feature_set="3.16.1" transition-key="30:130:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;30:130:0:0abcdef0-1234-5678-9abc-def012345678" call-id="30" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="c" class="systemd" type="Dummy">
      <lrm_rsc_op id="c_last_0" operation_key="c_start_0" operation="start" crm_feature_set="3.16.1" transition-key="40:140:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;40:140:0:0abcdef0-1234-5678-9abc-def012345678" call-id="40" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="c_monitor_10000" operation_key="c_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="41:141:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;41:141:0:0abcdef0-1234-5678-9abc-def012345678" call-id="41" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b347"/>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="z" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="z_last_0" operation_key="z_start_0" operation="start" crm_feature_set="3.16.1" transition-key="30:130:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;30:130:0:0abcdef0-1234-5678-9abc-def012345678" call-id="30" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="c" class="systemd" type="Dummy">
      <lrm_rsc_op id="c_last_0" operation_key="c_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="40:140:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;40:140:7:0abcdef0-1234-5678-9abc-def012345678" call-id="40" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
