/** Identifies the machine on which this program runs, so that a replica can be placed on another one. */
import { readFileSync } from "node:fs"
import { hostname } from "node:os"
import { hasAllPermissions } from "../../src/util/environment.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"

/** Identifies the boot of a Linux kernel, which all its containers share. Deno opens `/proc` only with all permissions. */
export const kernelBootId = (): string | undefined =>
  hasAllPermissions() ? orUndefined(() => readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()) : undefined

/** The hostname is only the fallback, since each container has its own. */
export const machineId = (): string => kernelBootId() ?? hostname()
