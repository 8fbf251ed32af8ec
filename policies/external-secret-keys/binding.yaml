apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: external-secret-keys
spec:
  policyName: external-secret-keys
  validationActions: ["Warn", "Audit"]
  paramRef:
    name: external-secret-keys
    namespace: kube-system
    parameterNotFoundAction: Allow
