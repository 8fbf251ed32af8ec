apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: certificate-issuers
spec:
  policyName: certificate-issuers
  validationActions: ["Warn", "Audit"]
  paramRef:
    name: certificate-issuers
    namespace: kube-system
    parameterNotFoundAction: Allow
