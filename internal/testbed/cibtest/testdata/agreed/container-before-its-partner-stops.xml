<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="symmetric-cluster" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="fence13" class="stonith" type="fence_xvm"/>
   <clone id="c22">
    <meta_attributes id="b23">
     <nvpair id="p25" name="interleave" value="true"/>
     <nvpair id="p26" name="notify" value="true"/>
    </meta_attributes>
    <primitive id="r27" class="ocf" provider="pacemaker" type="Stateful"/>
   </clone>
   <bundle id="bundle34">
    <docker image="x:latest"/>
   </bundle>
  </resources>
  <constraints>
   <rsc_location id="loc55" rsc="bundle34">
    <rule id="rule56">
     <expression id="expr58" attribute="#kind" operation="ne" value="container"/>
    </rule>
   </rsc_location>
   <rsc_order id="ord60" first="c22" then="bundle34" first-action="stop"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
