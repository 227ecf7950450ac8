<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" >
<configuration>
<crm_config><cluster_property_set id="b37">
<nvpair id="v38" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config>
<nodes>
<node id="1" uname="n1"></node>
<node id="2" uname="n2"></node>
</nodes>
<resources>
<bundle id="B"><docker image="img" replicas="2" replicas-per-host="2"/><network control-port="3121"/>
</bundle>
</resources>
<constraints>
<rsc_location id="l36" rsc="B" node="n2" score="-INFINITY"/>
</constraints>
</configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="b39"></instance_attributes>
</transient_attributes>
<lrm id="1">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b40"></instance_attributes>
</transient_attributes>
<lrm id="2">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
</status></cib>
