<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="b437">
        <nvpair id="v438" name="stonith-enabled" value="false"/>
        <nvpair id="v439" name="placement-strategy" value="balanced"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <bundle id="B">
        <docker image="img" replicas="2"/>
        <network ip-range-start="192.168.1.10"/>
        <primitive id="i" class="ocf" provider="pacemaker" type="Dummy">
          <meta_attributes id="b12">
            <nvpair id="v13" name="notify" value="true"/>
          </meta_attributes>
        </primitive>
      </bundle>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_order id="o" first="B" then="a"/>
      <rsc_colocation id="c" rsc="a" with-rsc="B" score="INFINITY"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="b440"/>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources/>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="b441"/>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources/>
      </lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3">
        <instance_attributes id="b442"/>
      </transient_attributes>
      <lrm id="3">
        <lrm_resources/>
      </lrm>
    </node_state>
  </status>
</cib>
