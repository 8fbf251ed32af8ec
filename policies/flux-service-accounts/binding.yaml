apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: flux-service-accounts
spec:
  policyName: flux-service-accounts
  validationActions: ["Warn", "Audit"]
