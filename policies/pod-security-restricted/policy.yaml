# The level `restricted` of the Pod Security Standards, in the `version` of the params. Each validation is one check, which an
# exception can name. It reads one of the variables from `hostNetwork` on, which hold the texts of what breaks it.
# Rules that both levels have are the same in both.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: pod-security-restricted
  annotations:
    postern/category: Pod security
    postern/severity: high
    postern/controls: "cis-1.12: 5.2.1, 5.2.2, 5.2.3, 5.2.4, 5.2.5, 5.2.6, 5.2.7, 5.2.8, 5.2.9, 5.2.10, 5.2.11, 5.2.12, 5.6.2, 5.6.3; nsa-cisa: non-root, pod-security; nist-800-53: AC-6, CM-6, CM-7, SC-39"
    postern/check-controls: |
      privileged = cis-1.12: 5.2.2
      host-pid = cis-1.12: 5.2.3
      host-ipc = cis-1.12: 5.2.4
      host-network = cis-1.12: 5.2.5
      host-process = cis-1.12: 5.2.10
      host-paths = cis-1.12: 5.2.11
      host-ports = cis-1.12: 5.2.12
      privilege-escalation = cis-1.12: 5.2.6
      run-as-non-root = cis-1.12: 5.2.7; nsa-cisa: non-root
      run-as-user = cis-1.12: 5.2.7; nsa-cisa: non-root
      added-capabilities = cis-1.12: 5.2.8, 5.2.9
      dropped-capabilities = cis-1.12: 5.2.8, 5.2.9
      seccomp = cis-1.12: 5.6.2
      seccomp-required = cis-1.12: 5.6.2
    postern/standards: Pod Security Standards restricted; SOC 2 CC6.1
    postern/kubernetes: "1.30"
    postern/denied: "securityContext: {}"
    postern/instead: "securityContext: {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}"
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["pods", "pods/ephemeralcontainers", "replicationcontrollers", "podtemplates"]
    - apiGroups: ["apps"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["deployments", "statefulsets", "daemonsets", "replicasets"]
    - apiGroups: ["batch"]
      apiVersions: ["v1"]
      operations: ["CREATE", "UPDATE"]
      resources: ["jobs", "cronjobs"]
  matchConditions:
  - name: namespace-is-not-exempt
    expression: "!(request.namespace in params.?data.?namespaces.orValue('').split('\\n'))"
  - name: user-is-not-exempt
    expression: "!(request.userInfo.username in params.?data.?users.orValue('').split('\\n'))"
  # The only changes of a running Pod that count are new containers and new images.
  - name: containers-or-images-are-new
    expression: >-
      oldObject == null || object.kind != 'Pod' ||
      object.spec.containers.map(c, c.?image.orValue('')) != oldObject.spec.containers.map(c, c.?image.orValue('')) ||
      object.spec.?initContainers.orValue([]).map(c, c.?image.orValue('')) !=
      oldObject.spec.?initContainers.orValue([]).map(c, c.?image.orValue('')) ||
      !object.spec.?ephemeralContainers.orValue([]).all(c,
        oldObject.spec.?ephemeralContainers.orValue([]).exists(old,
          old.name == c.name && old.?image.orValue('') == c.?image.orValue('')))
  variables:
  - name: version
    expression: params.?data.?version.orValue('v1.36').trim()
  - name: minor
    # 0 for what is not a version.
    expression: >-
      variables.version == 'latest' ? 37 :
      variables.version.matches('^v?1[.][0-9]{1,3}$') ? int(variables.version.split('.')[1]) : 0
  - name: pod
    # The Pod itself, or the template of a workload.
    expression: >-
      object.?template.or(object.spec.?template).or(object.spec.?jobTemplate.spec.template).orValue(object)
  - name: spec
    expression: variables.pod.spec
  - name: isExempt
    expression: >-
      has(variables.spec.runtimeClassName) &&
      variables.spec.runtimeClassName in params.?data.?runtimeClasses.orValue('').split('\n')
  - name: containers
    expression: >-
      variables.spec.containers + variables.spec.?initContainers.orValue([]) +
      variables.spec.?ephemeralContainers.orValue([])
  - name: contexts
    # The security contexts of the Pod and of its containers, each with its place.
    expression: >-
      [{'place': dyn('Pod'), 'context': variables.spec.?securityContext.orValue({})}] +
      variables.containers.map(c, {'place': dyn('container ' + c.name), 'context': c.?securityContext.orValue({})})
  - name: hasHostUsers
    # In a user namespace of its own, root in the Pod is nobody on the node. That counts from v1.35 on.
    expression: variables.minor < 35 || variables.spec.?hostUsers.orValue(true)
  - name: isWindows
    # Pods for Windows cannot have the settings that other Pods must have.
    expression: variables.minor >= 25 && variables.spec.?os.?name.orValue('') == 'windows'
  - name: hostNetwork
    expression: "variables.spec.?hostNetwork.orValue(false) ? ['Pod: hostNetwork is true, remove it'] : []"
  - name: hostPID
    expression: "variables.spec.?hostPID.orValue(false) ? ['Pod: hostPID is true, remove it'] : []"
  - name: hostIPC
    expression: "variables.spec.?hostIPC.orValue(false) ? ['Pod: hostIPC is true, remove it'] : []"
  - name: hostPaths
    expression: >-
      variables.spec.?volumes.orValue([]).map(v, v.?hostPath.orValue(null) != null,
        'volume ' + v.name + ': hostPath is ' + v.hostPath.path + ', use an emptyDir or a persistentVolumeClaim')
  - name: hostPorts
    expression: >-
      variables.containers.map(c, c.?ports.orValue([]).exists(p, p.?hostPort.orValue(0) != 0),
        'container ' + c.name + ': hostPort is ' +
        c.ports.map(p, p.?hostPort.orValue(0) != 0, string(p.hostPort)).join(', ') + ', remove it and use a Service')
  - name: hostProcesses
    expression: >-
      variables.contexts.map(c, c.context.?windowsOptions.?hostProcess.orValue(false),
        c.place + ': securityContext.windowsOptions.hostProcess is true, remove it')
  - name: privileged
    expression: >-
      variables.contexts.map(c, c.context.?privileged.orValue(false),
        c.place + ': securityContext.privileged is true, remove it')
  - name: seccompProfiles
    expression: >-
      variables.contexts.map(c,
        has(c.context.seccompProfile) && !(c.context.seccompProfile.type in ['RuntimeDefault', 'Localhost']),
        c.place + ': securityContext.seccompProfile.type is ' + c.context.seccompProfile.type +
        ', write RuntimeDefault')
  - name: appArmorProfiles
    expression: >-
      variables.contexts.map(c,
        has(c.context.appArmorProfile) && !(c.context.appArmorProfile.type in ['RuntimeDefault', 'Localhost']),
        c.place + ': securityContext.appArmorProfile.type is ' + c.context.appArmorProfile.type +
        ', write RuntimeDefault')
  - name: annotations
    expression: variables.pod.?metadata.?annotations.orValue({})
  - name: appArmorAnnotations
    # The form of AppArmor profiles before Kubernetes 1.30.
    expression: >-
      variables.annotations.map(key,
        key.startsWith('container.apparmor.security.beta.kubernetes.io/') &&
        !(variables.annotations[key] in ['', 'runtime/default']) &&
        !variables.annotations[key].startsWith('localhost/'),
        'annotation ' + key + ' is ' + variables.annotations[key] + ', write runtime/default')
  - name: appArmor
    expression: variables.appArmorProfiles + variables.appArmorAnnotations
  - name: seLinuxOptions
    expression: >-
      variables.contexts.map(c, has(c.context.seLinuxOptions) && (
        !(c.context.seLinuxOptions.?type.orValue('') in
          ['', 'container_t', 'container_init_t', 'container_kvm_t'] +
          (variables.minor >= 31 ? ['container_engine_t'] : [])) ||
        c.context.seLinuxOptions.?user.orValue('') != '' || c.context.seLinuxOptions.?role.orValue('') != ''),
        c.place + ': securityContext.seLinuxOptions has ' + ['user', 'role', 'type'].map(field,
          c.context.seLinuxOptions[?field].orValue('') != '',
          field + ' ' + c.context.seLinuxOptions[field]).join(', ') +
        ', remove user and role and write the type container_t')
  - name: safeSysctls
    # Each with the first minor version that allows it.
    expression: >-
      {'kernel.shm_rmid_forced': 0, 'net.ipv4.ip_local_port_range': 0, 'net.ipv4.ip_unprivileged_port_start': 0,
      'net.ipv4.ping_group_range': 0, 'net.ipv4.tcp_syncookies': 0, 'net.ipv4.ip_local_reserved_ports': 27,
      'net.ipv4.tcp_fin_timeout': 29, 'net.ipv4.tcp_keepalive_intvl': 29, 'net.ipv4.tcp_keepalive_probes': 29,
      'net.ipv4.tcp_keepalive_time': 29, 'net.ipv4.tcp_rmem': 32, 'net.ipv4.tcp_wmem': 32,
      'net.ipv4.tcp_notsent_lowat': 37, 'net.ipv4.tcp_slow_start_after_idle': 37}
  - name: sysctls
    expression: >-
      variables.spec.?securityContext.?sysctls.orValue([]).map(s,
        !(s.name in variables.safeSysctls) || variables.minor < variables.safeSysctls[s.name],
        'Pod: securityContext.sysctls has ' + s.name + ', remove it')
  - name: namedHosts
    # The hosts that the probes and lifecycle hooks of each container name.
    expression: >-
      variables.containers.map(c, {'place': dyn('container ' + c.name), 'hosts': dyn([
        c.?livenessProbe, c.?readinessProbe, c.?startupProbe, c.?lifecycle.?postStart, c.?lifecycle.?preStop
      ].map(h, h.?httpGet.?host.or(h.?tcpSocket.?host).orValue('')).filter(host, host != ''))})
  - name: probeHosts
    expression: >-
      variables.namedHosts.map(c, variables.minor >= 34 && size(c.hosts) > 0,
        c.place + ': a probe or lifecycle hook has the host ' + c.hosts.join(', ') +
        ', remove it to reach the Pod itself')
  - name: isCustom
    # A kind that `postern add --kind` has added. The API server does not normalise its template.
    expression: object.apiVersion.contains('.')
  - name: volumeTypes
    # hostPath has a check of its own. A custom kind keeps its nulls, and can have a volume without a type, which
    # becomes an emptyDir in the Pod.
    expression: >-
      variables.spec.?volumes.orValue([]).map(v,
        ![v.?configMap, v.?csi, v.?downwardAPI, v.?emptyDir, v.?ephemeral, v.?image, v.?persistentVolumeClaim,
          v.?projected, v.?secret, v.?hostPath].exists(source, source.orValue(null) != null) &&
        (!variables.isCustom || v.exists(field, field != 'name' && v[field] != null)),
        'volume ' + v.name + ': its type is ' + v.filter(field, field != 'name' && v[field] != null).join(', ') +
        ', use a persistentVolumeClaim, an emptyDir, a configMap or a secret')
  - name: escalations
    expression: >-
      variables.containers.map(c, !variables.isWindows && c.?securityContext.?allowPrivilegeEscalation.orValue(true),
        'container ' + c.name + ': securityContext.allowPrivilegeEscalation is ' +
        (c.?securityContext.?allowPrivilegeEscalation.hasValue() ? 'true' : 'not set') + ', write false')
  - name: keptCapabilities
    expression: >-
      variables.containers.map(c,
        !variables.isWindows && !('ALL' in c.?securityContext.?capabilities.?drop.orValue([])),
        'container ' + c.name + ': securityContext.capabilities.drop is [' +
        c.?securityContext.?capabilities.?drop.orValue([]).join(', ') + '], write [ALL]')
  - name: addedCapabilitiesButPorts
    expression: >-
      variables.containers.map(c,
        c.?securityContext.?capabilities.?add.orValue([]).exists(name, name != 'NET_BIND_SERVICE'),
        'container ' + c.name + ': securityContext.capabilities.add has ' +
        c.securityContext.capabilities.add.filter(name, name != 'NET_BIND_SERVICE').join(', ') + ', remove it')
  - name: allProcMounts
    expression: >-
      variables.contexts.map(c, c.context.?procMount.orValue('Default') != 'Default',
        c.place + ': securityContext.procMount is ' + c.context.procMount + ', remove it')
  - name: rootUsers
    expression: >-
      variables.contexts.map(c, variables.hasHostUsers && c.context.?runAsUser.orValue(1) == 0,
        c.place + ': securityContext.runAsUser is 0, write the number of another user')
  - name: rootPermissions
    expression: >-
      variables.contexts.map(c, variables.hasHostUsers && !c.context.?runAsNonRoot.orValue(true),
        c.place + ': securityContext.runAsNonRoot is false, write true')
  - name: rootNotForbidden
    expression: >-
      variables.containers.map(c,
        variables.hasHostUsers && !variables.spec.?securityContext.?runAsNonRoot.hasValue() &&
        !c.?securityContext.?runAsNonRoot.hasValue(),
        'container ' + c.name + ': securityContext.runAsNonRoot is not set, write true there or for the Pod')
  - name: rootAllowed
    expression: variables.rootPermissions + variables.rootNotForbidden
  - name: seccompMissing
    expression: >-
      variables.containers.map(c,
        !variables.isWindows && !variables.spec.?securityContext.?seccompProfile.hasValue() &&
        !c.?securityContext.?seccompProfile.hasValue(),
        'container ' + c.name + ': securityContext.seccompProfile is not set, write {type: RuntimeDefault} there or ' +
        'for the Pod')
  - name: hostCgroups
    # A field of Kubernetes 1.38. It counts in each version of the standard.
    expression: >-
      variables.containers.map(c, dyn(c).?hostCgroupNamespace.orValue(false),
        'container ' + c.name + ': hostCgroupNamespace is true, remove it')
  - name: writableCgroups
    # A field of Kubernetes 1.38. It counts in each version of the standard.
    expression: >-
      variables.containers.map(c, dyn(c).?securityContext.?cgroupOptions.?mountMode.orValue('ReadOnly') != 'ReadOnly',
        'container ' + c.name + ': securityContext.cgroupOptions.mountMode is not ReadOnly, remove it')
  - name: failed
    expression: >-
      (size(variables.hostNetwork) > 0 ? ['host-network'] : []) +
      (size(variables.hostPID) > 0 ? ['host-pid'] : []) +
      (size(variables.hostIPC) > 0 ? ['host-ipc'] : []) +
      (size(variables.hostPaths) > 0 ? ['host-paths'] : []) +
      (size(variables.hostPorts) > 0 ? ['host-ports'] : []) +
      (size(variables.hostProcesses) > 0 ? ['host-process'] : []) +
      (size(variables.privileged) > 0 ? ['privileged'] : []) +
      (size(variables.seccompProfiles) > 0 ? ['seccomp'] : []) +
      (size(variables.appArmor) > 0 ? ['apparmor'] : []) +
      (size(variables.seLinuxOptions) > 0 ? ['selinux'] : []) +
      (size(variables.sysctls) > 0 ? ['sysctls'] : []) +
      (size(variables.probeHosts) > 0 ? ['host-probes'] : []) +
      (size(variables.volumeTypes) > 0 ? ['volume-types'] : []) +
      (size(variables.escalations) > 0 ? ['privilege-escalation'] : []) +
      (size(variables.keptCapabilities) > 0 ? ['dropped-capabilities'] : []) +
      (size(variables.addedCapabilitiesButPorts) > 0 ? ['added-capabilities'] : []) +
      (size(variables.allProcMounts) > 0 ? ['proc-mount'] : []) +
      (size(variables.rootUsers) > 0 ? ['run-as-user'] : []) +
      (size(variables.rootAllowed) > 0 ? ['run-as-non-root'] : []) +
      (size(variables.seccompMissing) > 0 ? ['seccomp-required'] : []) +
      (size(variables.hostCgroups) > 0 ? ['host-cgroups'] : []) +
      (size(variables.writableCgroups) > 0 ? ['writable-cgroups'] : [])
  - name: others
    # A denial has only the message of the first check that fails, so that one names the others.
    expression: >-
      size(variables.failed) < 2 ? {} : {variables.failed[0]:
        ' (other checks that fail: ' + variables.failed.filter(check, check != variables.failed[0]).join(', ') + ')'}
  validations:
  - expression: "size(variables.hostNetwork) == 0 || variables.isExempt // check: host-network"
    messageExpression: variables.hostNetwork.join('; ') + variables.others[?'host-network'].orValue('')
    message: the Pod fails the check host-network of the level restricted
    reason: Forbidden
  - expression: "size(variables.hostPID) == 0 || variables.isExempt // check: host-pid"
    messageExpression: variables.hostPID.join('; ') + variables.others[?'host-pid'].orValue('')
    message: the Pod fails the check host-pid of the level restricted
    reason: Forbidden
  - expression: "size(variables.hostIPC) == 0 || variables.isExempt // check: host-ipc"
    messageExpression: variables.hostIPC.join('; ') + variables.others[?'host-ipc'].orValue('')
    message: the Pod fails the check host-ipc of the level restricted
    reason: Forbidden
  - expression: "size(variables.hostPaths) == 0 || variables.isExempt // check: host-paths"
    messageExpression: variables.hostPaths.join('; ') + variables.others[?'host-paths'].orValue('')
    message: the Pod fails the check host-paths of the level restricted
    reason: Forbidden
  - expression: "size(variables.hostPorts) == 0 || variables.isExempt // check: host-ports"
    messageExpression: variables.hostPorts.join('; ') + variables.others[?'host-ports'].orValue('')
    message: the Pod fails the check host-ports of the level restricted
    reason: Forbidden
  - expression: "size(variables.hostProcesses) == 0 || variables.isExempt // check: host-process"
    messageExpression: variables.hostProcesses.join('; ') + variables.others[?'host-process'].orValue('')
    message: the Pod fails the check host-process of the level restricted
    reason: Forbidden
  - expression: "size(variables.privileged) == 0 || variables.isExempt // check: privileged"
    messageExpression: variables.privileged.join('; ') + variables.others[?'privileged'].orValue('')
    message: the Pod fails the check privileged of the level restricted
    reason: Forbidden
  - expression: "size(variables.seccompProfiles) == 0 || variables.isExempt // check: seccomp"
    messageExpression: variables.seccompProfiles.join('; ') + variables.others[?'seccomp'].orValue('')
    message: the Pod fails the check seccomp of the level restricted
    reason: Forbidden
  - expression: "size(variables.appArmor) == 0 || variables.isExempt // check: apparmor"
    messageExpression: variables.appArmor.join('; ') + variables.others[?'apparmor'].orValue('')
    message: the Pod fails the check apparmor of the level restricted
    reason: Forbidden
  - expression: "size(variables.seLinuxOptions) == 0 || variables.isExempt // check: selinux"
    messageExpression: variables.seLinuxOptions.join('; ') + variables.others[?'selinux'].orValue('')
    message: the Pod fails the check selinux of the level restricted
    reason: Forbidden
  - expression: "size(variables.sysctls) == 0 || variables.isExempt // check: sysctls"
    messageExpression: variables.sysctls.join('; ') + variables.others[?'sysctls'].orValue('')
    message: the Pod fails the check sysctls of the level restricted
    reason: Forbidden
  - expression: "size(variables.probeHosts) == 0 || variables.isExempt // check: host-probes"
    messageExpression: variables.probeHosts.join('; ') + variables.others[?'host-probes'].orValue('')
    message: the Pod fails the check host-probes of the level restricted
    reason: Forbidden
  - expression: "size(variables.volumeTypes) == 0 || variables.isExempt // check: volume-types"
    messageExpression: variables.volumeTypes.join('; ') + variables.others[?'volume-types'].orValue('')
    message: the Pod fails the check volume-types of the level restricted
    reason: Forbidden
  - expression: "size(variables.escalations) == 0 || variables.isExempt // check: privilege-escalation"
    messageExpression: variables.escalations.join('; ') + variables.others[?'privilege-escalation'].orValue('')
    message: the Pod fails the check privilege-escalation of the level restricted
    reason: Forbidden
  - expression: "size(variables.keptCapabilities) == 0 || variables.isExempt // check: dropped-capabilities"
    messageExpression: variables.keptCapabilities.join('; ') + variables.others[?'dropped-capabilities'].orValue('')
    message: the Pod fails the check dropped-capabilities of the level restricted
    reason: Forbidden
  - expression: "size(variables.addedCapabilitiesButPorts) == 0 || variables.isExempt // check: added-capabilities"
    messageExpression: variables.addedCapabilitiesButPorts.join('; ') + variables.others[?'added-capabilities'].orValue('')
    message: the Pod fails the check added-capabilities of the level restricted
    reason: Forbidden
  - expression: "size(variables.allProcMounts) == 0 || variables.isExempt // check: proc-mount"
    messageExpression: variables.allProcMounts.join('; ') + variables.others[?'proc-mount'].orValue('')
    message: the Pod fails the check proc-mount of the level restricted
    reason: Forbidden
  - expression: "size(variables.rootUsers) == 0 || variables.isExempt // check: run-as-user"
    messageExpression: variables.rootUsers.join('; ') + variables.others[?'run-as-user'].orValue('')
    message: the Pod fails the check run-as-user of the level restricted
    reason: Forbidden
  - expression: "size(variables.rootAllowed) == 0 || variables.isExempt // check: run-as-non-root"
    messageExpression: variables.rootAllowed.join('; ') + variables.others[?'run-as-non-root'].orValue('')
    message: the Pod fails the check run-as-non-root of the level restricted
    reason: Forbidden
  - expression: "size(variables.seccompMissing) == 0 || variables.isExempt // check: seccomp-required"
    messageExpression: variables.seccompMissing.join('; ') + variables.others[?'seccomp-required'].orValue('')
    message: the Pod fails the check seccomp-required of the level restricted
    reason: Forbidden
  - expression: "size(variables.hostCgroups) == 0 || variables.isExempt // check: host-cgroups"
    messageExpression: variables.hostCgroups.join('; ') + variables.others[?'host-cgroups'].orValue('')
    message: the Pod fails the check host-cgroups of the level restricted
    reason: Forbidden
  - expression: "size(variables.writableCgroups) == 0 || variables.isExempt // check: writable-cgroups"
    messageExpression: variables.writableCgroups.join('; ') + variables.others[?'writable-cgroups'].orValue('')
    message: the Pod fails the check writable-cgroups of the level restricted
    reason: Forbidden
  - expression: "variables.minor >= 23 // check: version"
    reason: Forbidden
    message: the version in the params of pod-security-restricted must be latest, or v1.23 or newer
