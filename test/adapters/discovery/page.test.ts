// The permissions in docs/membership.md are those that the source needs.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { Role, RoleBinding } from "kubernetes-models/rbac.authorization.k8s.io/v1"
import { expect, it } from "vitest"
import { parseAllDocuments } from "yaml"
import { root } from "../../../scripts/run.ts"

it("the Kubernetes role in docs/membership.md is valid, and has a binding", () => {
  const page = readFileSync(join(root, "docs/membership.md"), "utf8")
  const text = /^### Kubernetes pods$.*?^```yaml\n(.*?)^```$/ms.exec(page)?.[1] ?? ""
  const [role, binding, ...others] = parseAllDocuments(text).map((one) => one.toJS())
  expect(others).toEqual([])
  new Role(role).validate()
  new RoleBinding(binding).validate()
  expect(role.rules).toEqual([{ apiGroups: [""], resources: ["pods"], verbs: ["list", "watch"] }])
  expect(binding.roleRef).toEqual({ apiGroup: "rbac.authorization.k8s.io", kind: role.kind, name: role.metadata.name })
})
