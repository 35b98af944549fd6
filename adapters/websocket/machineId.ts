/** Identifies the machine and the network stack on which this program runs. */
import { readFileSync, readlinkSync } from "node:fs"
import { hostname } from "node:os"
import { hasAllPermissions } from "../../src/util/environment.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"

/** Identifies the boot of a Linux kernel, which all its containers share. Deno opens `/proc` only with all permissions. */
const kernelBootId = (): string | undefined =>
  hasAllPermissions() ? orUndefined(() => readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()) : undefined

/** The hostname is only the fallback, since each container has its own. */
export const machineId = (): string => kernelBootId() ?? hostname()

/** Identifies the kernel's boot and the network namespace, on Linux. */
export const networkNamespace = (): string | undefined => {
  const bootId = kernelBootId()
  return bootId === undefined ? undefined : orUndefined(() => `${bootId}/${readlinkSync("/proc/self/ns/net")}`)
}

/** Identifies the network stack, and thus the loopback interface. Without a known namespace, the hostname decides. */
export const networkId = (): string => networkNamespace() ?? hostname()
