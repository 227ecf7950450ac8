<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" >
<configuration>
<crm_config><cluster_property_set id="b25">
<nvpair id="v26" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config>
<nodes>
<node id="1" uname="n1"></node>
<node id="2" uname="n2"></node>
</nodes>
<resources>
<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b23"><rule id="ru22" boolean-op="and"><date_expression id="de" operation="in_range" start="2026-01-01"><duration id="du"/></date_expression></rule>
<nvpair id="v24" name="target-role" value="Stopped"/></meta_attributes>
</primitive>
<primitive id="b" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
</resources>
<constraints>
</constraints>
</configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="b27"></instance_attributes>
</transient_attributes>
<lrm id="1">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b28"></instance_attributes>
</transient_attributes>
<lrm id="2">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
</status></cib>
