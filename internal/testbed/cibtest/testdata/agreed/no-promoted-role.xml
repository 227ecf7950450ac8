<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" >
<configuration>
<crm_config><cluster_property_set id="b13">
<nvpair id="v14" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config>
<nodes>
<node id="1" uname="n1"></node>
<node id="2" uname="n2"></node>
</nodes>
<resources>
<clone id="k"><meta_attributes id="b11">
<nvpair id="v12" name="promotable" value="true"/></meta_attributes>
<primitive id="c" class="systemd" type="db">
</primitive>
</clone>
<primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
</resources>
<constraints>
</constraints>
</configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="b15"></instance_attributes>
</transient_attributes>
<lrm id="1">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b16"></instance_attributes>
</transient_attributes>
<lrm id="2">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
</status></cib>
