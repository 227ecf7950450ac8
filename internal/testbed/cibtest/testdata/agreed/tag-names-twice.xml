<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="fence15" class="stonith" type="fence_xvm"/>
   <primitive id="r19" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r24" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b25">
     <nvpair id="p26" name="priority" value="1"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="loc30" rsc="r19" node="n1" score="1"/>
   <rsc_colocation id="col35" score="INFINITY" rsc="tag28" with-rsc="fence15"/>
   <rsc_location id="loc36" rsc="fence15" node="n3" score="1"/>
  </constraints>
  <tags>
   <tag id="tag28">
    <obj_ref id="r19"/>
    <obj_ref id="r19"/>
   </tag>
  </tags>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
