<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b3">
    <nvpair id="v4" name="stonith-enabled" value="false"/>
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
  </resources>
  <constraints>
   <rsc_location id="l" rsc="m" role="Promoted">
    <rule id="r" score="-INFINITY">
     <expression id="e1" attribute="w" operation="gte" value="7"/>
    </rule>
   </rsc_location>
   <rsc_location id="v" rsc="a">
    <rule id="r4" score="60">
     <expression id="e4" attribute="w" operation="eq" value="3.0" type="version"/>
    </rule>
   </rsc_location>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b5">
     <nvpair id="v6" name="master-s" value="5"/>
     <nvpair id="v7" name="w" value="3"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources/>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b8">
     <nvpair id="v9" name="master-s" value="20"/>
     <nvpair id="v10" name="w" value="7"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources/>
   </lrm>
  </node_state>
 </status>
</cib>
