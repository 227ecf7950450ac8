<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="2" uname="n2"/>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <template id="tmpl28" class="ocf" provider="pacemaker" type="Dummy"/>
   <clone id="c32">
    <primitive id="r37" class="ocf" provider="pacemaker" type="Stateful"/>
   </clone>
   <bundle id="bundle40">
    <docker image="x:latest" replicas="2"/>
   </bundle>
   <group id="g41">
    <meta_attributes id="b42">
     <nvpair id="p43" name="priority" value="1"/>
    </meta_attributes>
    <primitive id="r44" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
  </resources>
  <constraints>
   <rsc_colocation id="col63" score="10" rsc="bundle40" with-rsc="c32"/>
   <rsc_location id="loc64" rsc="c32">
    <rule id="rule65" score-attribute="weight">
     <expression id="expr66" attribute="#uname" operation="eq" value="n4"/>
    </rule>
   </rsc_location>
   <rsc_colocation id="col68" rsc="g41" with-rsc="bundle40"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
