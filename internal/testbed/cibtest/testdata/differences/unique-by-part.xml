<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <clone id="c9">
    <meta_attributes id="b10">
     <nvpair id="p13" name="globally-unique" value="true"/>
    </meta_attributes>
    <group id="g16">
     <primitive id="r19" class="ocf" provider="pacemaker" type="Dummy">
      <operations>
       <op id="op26" name="monitor" interval="30s" role="Stopped"/>
      </operations>
     </primitive>
     <primitive id="r27" class="lsb" type="x"/>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
