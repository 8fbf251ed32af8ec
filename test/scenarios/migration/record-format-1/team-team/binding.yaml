apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: team-team
spec:
  policyName: team-team
  validationActions: [Warn, Audit]
