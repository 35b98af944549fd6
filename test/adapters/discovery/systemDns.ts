/** A DNS server on loopback that a child program takes for the system's only server. */
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { randomInt } from "node:crypto"
import { join } from "node:path"
import type { Need } from "../../support/needs.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"
import { startDnsAt } from "./dnsServer.ts"

/** Returns a command that runs another one in a mount namespace, where `file` replaces `/etc/resolv.conf`. */
const withResolvConf = (
  file: string
): ReadonlyArray<string> => ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', file]

export const withSystemDns: Need = {
  isMet: spawnSync("unshare", [...withResolvConf("/dev/null").slice(1), "true"]).status === 0,
  otherwise: "needs Linux and root, to give a program a DNS server of its own"
}

/** `resolv.conf` can't name a port, so each server has a loopback address of its own. */
export const startSystemDns = Effect.gen(function* () {
  const host = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.253`
  const { server } = yield* startDnsAt(host, 53)
  const folder = temporaryFiles({ "resolv.conf": `nameserver ${host}\n` })
  return { server, via: withResolvConf(join(folder, "resolv.conf")) }
})
