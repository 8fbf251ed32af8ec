# Saved by `postern import`, for `kubectl apply`: docs/guides/migration.md#the-way-back
apiVersion: kyverno.io/v2
kind: PolicyException
metadata:
  name: from-team
  namespace: shop
spec:
  exceptions:
  - policyName: team
    ruleNames: ["*"]
  match:
    any:
    - resources:
        names: [agent]
---
apiVersion: kyverno.io/v1
kind: ClusterPolicy
metadata:
  name: team
spec:
  validationFailureAction: Enforce
  rules:
  - name: team
    match:
      any:
      - resources:
          kinds: [ConfigMap]
          operations: [CREATE]
    validate:
      message: name the team
      pattern:
        metadata:
          labels:
            team: "?*"
