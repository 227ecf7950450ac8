<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b2561">
    <nvpair id="v2562" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <clone id="k">
    <meta_attributes id="b2559">
     <nvpair id="v2560" name="interleave" value="true"/>
    </meta_attributes>
    <primitive id="x" class="ocf" provider="pacemaker" type="Dummy">
     <operations>
      <op id="x-m-10s-" name="monitor" interval="10s"/>
     </operations>
    </primitive>
   </clone>
   <bundle id="B">
    <meta_attributes id="b2557">
     <nvpair id="v2558" name="interleave" value="true"/>
    </meta_attributes>
    <docker image="x" replicas="2" promoted-max="1"/>
    <network control-port="3121"/>
    <primitive id="i" class="ocf" provider="pacemaker" type="Stateful">
     <operations>
      <op id="i-m-10s-Promoted" name="monitor" interval="10s" role="Promoted"/>
      <op id="i-m-11s-Unpromoted" name="monitor" interval="11s" role="Unpromoted"/>
     </operations>
    </primitive>
   </bundle>
  </resources>
  <constraints>
   <rsc_colocation id="c2341" rsc="B" with-rsc="k" score="INFINITY"/>
   <rsc_order id="o2342" first="k" then="B"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b2563">
     <nvpair id="v2564" name="master-i" value="5"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources/>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b2565">
     <nvpair id="v2566" name="master-i" value="9"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources/>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b2567"/>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources/>
   </lrm>
  </node_state>
 </status>
</cib>
