{{- /*
The API server's version of the check of brokers.count in lockstep.checkUpgrade. The decommissioned
ids are an annotation of the StatefulSet, so they arrive in the same request as the lower count.
A request of "kubectl scale" has no annotations, and no replicas if they are 0.
*/ -}}
{{- if .Values.brokers.admissionPolicy }}
{{- $name := include "lockstep.name" . }}
{{- $policy := printf "lockstep.%s.%s" .Release.Namespace $name -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels: {app.kubernetes.io/name: {{ quote $name }}}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ quote $name }}]
        operations: [UPDATE]
  variables:
    - {name: before, expression: "oldObject.spec.?replicas.orValue(0)"}
    - {name: after, expression: "object.spec.?replicas.orValue(0)"}
    - name: decommissioned
      expression: >-
        object.metadata.?annotations[?'lockstep/decommissioned'].orValue('').split(',')
        .filter(id, id != '' && int(id) >= variables.after && int(id) < variables.before)
  validations:
    - expression: variables.before - variables.after <= size(variables.decommissioned)
      messageExpression: >-
        'brokers.count falls from ' + string(variables.before) + ' to ' + string(variables.after) +
        '. Run "lockstep-admin decommission ID... --execute" for the brokers that this removes, ' +
        'and then list their ids in brokers.decommissioned.'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels: {app.kubernetes.io/name: {{ quote $name }}}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
