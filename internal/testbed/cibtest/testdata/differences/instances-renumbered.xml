<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <clone id="c13">
    <meta_attributes id="b14">
     <nvpair id="p15" name="globally-unique" value="true"/>
    </meta_attributes>
    <primitive id="r17" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <primitive id="r24" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
   <rsc_colocation id="col49" score="INFINITY">
    <resource_set id="set50">
     <resource_ref id="c13"/>
     <resource_ref id="r24"/>
    </resource_set>
   </rsc_colocation>
   <rsc_location id="loc51" rsc="r24" node="n2" score="INFINITY"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
