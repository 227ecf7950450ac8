<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" >
<configuration>
<crm_config><cluster_property_set id="b3">
<nvpair id="v4" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config>
<nodes>
<node id="1" uname="n1"></node>
<node id="2" uname="n2"></node>
</nodes>
<resources>
<template id="t" class="ocf" provider="pacemaker" type="Dummy"/>
<primitive id="x" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b1">
<nvpair id="v2" name="target-role" value="Stopped"/></meta_attributes>
</primitive>
<primitive id="a" template="t"/>
<bundle id="B"><docker image="x" replicas="1"/><network control-port="3121"/>
<primitive id="i" template="t"/>
</bundle>
<primitive id="c" template="t"/>
<primitive id="d" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
</resources>
<constraints>
<rsc_order id="o" first="x" then="t"/>
<rsc_order id="o2">
<resource_set id="s1"><resource_ref id="x"/><resource_ref id="d"/></resource_set>
<resource_set id="s2"><resource_ref id="t"/></resource_set></rsc_order>
</constraints>
</configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="b5"></instance_attributes>
</transient_attributes>
<lrm id="1">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b6"></instance_attributes>
</transient_attributes>
<lrm id="2">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
</status></cib>
