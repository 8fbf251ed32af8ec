/** What a new visitor sees: a policy that denies, and one that warns. Mutating policies would make the first load larger. */
import { DEFAULT_VERSION } from '#engine/kubernetes';
import type { FleetSituation } from '../situation.ts';

const CLUSTER = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: image-versions
spec:
  matchConstraints:
    resourceRules:
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments"]
  variables:
  - name: containers
    expression: object.spec.template.spec.containers
  - name: loose
    expression: variables.containers.filter(c, !c.image.contains(':') || c.image.endsWith(':latest'))
  validations:
  - expression: variables.loose.size() == 0
    messageExpression: "'choose a version for the image of ' + variables.loose.map(c, c.name).join(', ')"
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: image-versions
spec:
  policyName: image-versions
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: production-replicas
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {stage: production}
    resourceRules:
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments"]
  validations:
  - expression: object.spec.replicas >= 2
    message: run at least two replicas in production
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: production-replicas
spec:
  policyName: production-replicas
  validationActions: [Warn]
---
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {stage: production}
`;

const OBJECT = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: nginx
        image: nginx
`;

export const FIRST_SITUATION: FleetSituation = {
  kubernetes: DEFAULT_VERSION,
  view: '',
  cluster: CLUSTER,
  object: OBJECT,
  oldObject: '',
  operation: 'CREATE',
  user: 'jane',
  groups: 'system:authenticated',
};
