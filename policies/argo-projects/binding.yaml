apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: argo-projects
spec:
  policyName: argo-projects
  validationActions: ["Warn", "Audit"]
  paramRef:
    name: argo-projects
    namespace: kube-system
    parameterNotFoundAction: Allow
