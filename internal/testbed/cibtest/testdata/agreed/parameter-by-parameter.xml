<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="b5">
        <nvpair id="v6" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="b7">
          <nvpair id="v8" name="wt" value="5"/>
        </instance_attributes>
      </node>
      <node id="2" uname="n2">
        <instance_attributes id="b9">
          <nvpair id="v10" name="wt" value="1"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="b1">
          <rule id="q">
            <expression id="qe" attribute="wt" operation="gte" value="other" value-source="param"/>
          </rule>
          <nvpair id="v2" name="fake" value="9"/>
        </instance_attributes>
        <instance_attributes id="b3">
          <nvpair id="v4" name="other" value="3"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="b11"/>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources/>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="b12"/>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources/>
      </lrm>
    </node_state>
  </status>
</cib>
