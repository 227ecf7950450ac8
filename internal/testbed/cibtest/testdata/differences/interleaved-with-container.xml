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
   <bundle id="bundle8">
    <docker image="x:latest"/>
    <network ip-range-start="192.168.122.131" control-port="9999"/>
    <primitive id="r9" class="ocf" provider="pacemaker" type="Stateful"/>
   </bundle>
   <clone id="c21">
    <meta_attributes id="b22">
     <nvpair id="p25" name="interleave" value="true"/>
    </meta_attributes>
    <primitive id="r26" class="ocf" provider="pacemaker" type="Stateful">
     <instance_attributes id="b27">
      <nvpair id="p28" name="fake" value="x2"/>
     </instance_attributes>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_order id="ord32">
    <resource_set id="set33">
     <resource_ref id="bundle8"/>
    </resource_set>
    <resource_set id="set34">
     <resource_ref id="c21"/>
    </resource_set>
   </rsc_order>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="bundle8-docker-0" class="ocf" provider="heartbeat" type="docker">
      <lrm_rsc_op id="bundle8-docker-0_last_0" operation_key="bundle8-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="19f18619b8058a22e969fa2ba4c68861"/>
      <lrm_rsc_op id="bundle8-docker-0_monitor_60000" operation_key="bundle8-docker-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="5c8e59ea72b5afc51fe4e53a65fd55b2"/>
     </lrm_resource>
     <lrm_resource id="r26" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r26_last_0" operation_key="r26_start_0" operation="start" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r26_monitor_11000" operation_key="r26_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="12" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>
