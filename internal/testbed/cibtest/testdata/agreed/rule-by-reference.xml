<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b23">
    <nvpair id="v24" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <clone id="m">
    <meta_attributes id="b1">
     <nvpair id="v2" name="promotable" value="true"/>
    </meta_attributes>
    <primitive id="s" class="ocf" provider="pacemaker" type="Stateful">
     <operations>
      <op id="s-m-10s-Promoted" name="monitor" interval="10s" role="Promoted"/>
      <op id="s-m-11s-Unpromoted" name="monitor" interval="11s" role="Unpromoted"/>
     </operations>
    </primitive>
   </clone>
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
   <clone id="k">
    <meta_attributes id="b3">
     <nvpair id="v4" name="clone-max" value="1"/>
    </meta_attributes>
    <primitive id="y" class="ocf" provider="pacemaker" type="Dummy">
     <operations>
      <op id="y-m-10s-" name="monitor" interval="10s"/>
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints>
   <rsc_location id="L1" rsc="a">
    <rule id="RU" score="50">
     <expression id="EX" attribute="#uname" operation="eq" value="n2"/>
    </rule>
   </rsc_location>
   <rsc_location id="L2" rsc="m">
    <rule id-ref="RU"/>
   </rsc_location>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b25">
     <nvpair id="v26" name="master-s" value="3"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources/>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b27">
     <nvpair id="v28" name="master-s" value="1"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources/>
   </lrm>
  </node_state>
 </status>
</cib>
