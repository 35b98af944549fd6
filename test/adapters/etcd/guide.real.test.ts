// Nightly only.
// Three servers with TLS, and with the certificates and rights that the guide asks for. Then a node uses them.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { spawn, spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { Membership, Node, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { withOpenssl } from "../../support/certificates.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing, onLinux } from "../../support/needs.ts"
import { fails, watching } from "./contract.ts"
import { withEtcd } from "./servers.ts"

const works = (command: string): boolean => spawnSync(command, ["version"], { timeout: 10_000 }).status === 0
// other systems have a single loopback address
const withEtcdctl = {
  isMet: works("etcdctl"),
  otherwise: 'no "etcdctl" in PATH: install it ("apt-get install etcd-client")'
}

const guide = readFileSync(new URL("../../../docs/postgres.md", import.meta.url), "utf8")

const CERTIFICATES = `
ec="-nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1"
openssl req -x509 $ec -days 3650 -subj "/CN=etcd CA" -keyout ca.key -out ca.crt
openssl req $ec -subj /O=etcd -keyout server.key -out server.csr
openssl req $ec -subj /O=sworm -keyout client.key -out client.csr
echo "subjectAltName=IP:10.0.0.9,IP:10.0.0.10,IP:10.0.0.11" > server.ext
echo "${/extendedKeyUsage=[\w,]+/.exec(guide)![0]}" >> server.ext
echo "extendedKeyUsage=clientAuth" > client.ext
for name in server client; do
  openssl x509 -req -in $name.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 365 -extfile $name.ext -out $name.crt
done`

const FIRST_SERVER = `etcd --name e1 --data-dir /var/lib/etcd --auto-compaction-retention=1h \
  --listen-client-urls https://10.0.0.9:2379 --advertise-client-urls https://10.0.0.9:2379 \
  --listen-peer-urls https://10.0.0.9:2380 --initial-advertise-peer-urls https://10.0.0.9:2380 \
  --initial-cluster e1=https://10.0.0.9:2380,e2=https://10.0.0.10:2380,e3=https://10.0.0.11:2380 \
  --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth \
  --peer-cert-file server.crt --peer-key-file server.key --peer-trusted-ca-file ca.crt --peer-client-cert-auth`

const USERS = `
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=https://10.0.0.9:2379
export ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=client.crt ETCDCTL_KEY=client.key
etcdctl user add root:"$ROOT_PASSWORD"
etcdctl user grant-role root root
etcdctl role add sworm
${/^etcdctl role .*/m.exec(guide)![0]}
etcdctl user add sworm:"$SWORM_PASSWORD"
etcdctl user grant-role sworm sworm
etcdctl auth enable`

/** The commands' addresses, as loopback ones that no other run of this test has. */
const net = `127.${process.pid % 250 + 1}.${Math.floor(process.pid / 250) % 250 + 1}.`
const here = (text: string): string =>
  // whichever a server listens on, its connections to others come from the first
  text.replace("=IP:", "=IP:127.0.0.1,IP:").replaceAll("10.0.0.", net)

const env = { ...process.env, ROOT_PASSWORD: "toor", SWORM_PASSWORD: "secret" }

const run = (directory: string, commands: string): Effect.Effect<void> =>
  Effect.sync(() => {
    const options = { cwd: directory, env, encoding: "utf8", timeout: 30_000 } as const
    const { status, stderr, stdout } = spawnSync("sh", ["-ec", here(commands)], options)
    assert.strictEqual(status, 0, `${commands}\n${stdout}${stderr}`)
  })

/** A server of the three, by the command for the first. */
const serve = (
  directory: string,
  command: string,
  name: string,
  host: string
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.asVoid(Effect.acquireRelease(
    Effect.sync(() => {
      const own = command.replace("--name e1", `--name ${name}`).replace("/var/lib/etcd", join(directory, name))
        .replace(/(?<!e1=)https:\/\/10\.0\.0\.9/g, `https://10.0.0.${host}`)
      return spawn("sh", ["-c", here(`exec ${own}`)], { cwd: directory, stdio: "ignore" })
    }),
    (child) =>
      Effect.callback<void>((resume) => {
        if (child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
        child.once("exit", () => resume(Effect.void))
        child.kill("SIGKILL")
      })
  ))

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

needing(onLinux, withEtcd, withEtcdctl, withOpenssl).describe(
  "the etcd guide's settings for certificates, servers and users",
  () => {
    it.live("work together", () =>
      Effect.scoped(Effect.gen(function* () {
        const directory = yield* Effect.acquireRelease(
          Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-guide-"))),
          (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
        )
        yield* run(directory, CERTIFICATES)
        for (const [name, host] of [["e1", "9"], ["e2", "10"], ["e3", "11"]] as const) {
          yield* serve(directory, FIRST_SERVER, name, host)
        }
        const pem = (name: string): string => readFileSync(join(directory, name), "utf8")
        const tls = { ca: pem("ca.crt"), cert: pem("client.crt"), key: pem("client.key") }
        const endpoints = ["9", "10", "11"].map((host) => here(`https://10.0.0.${host}:2379`))
        const open = (options: Partial<Etcd.EtcdOptions> = {}) =>
          Effect.map(
            // three servers that write to one disk, on a machine that does other things besides
            Layer.build(
              Layer.fresh(Etcd.layerEtcdClient({ endpoints, tls, requestTimeout: "10 seconds", ...options }))
            ),
            (context) => Context.get(context, Etcd.EtcdClient)
          )
        const anybody = yield* open()
        yield* waitUntil("they answer", Effect.map(Effect.result(anybody.get("a")), ({ _tag }) => _tag === "Success"))
        const auth = { user: "sworm", password: env.SWORM_PASSWORD }
        const client = yield* open({ auth })
        yield* client.put("sworm/prod/a", "before there are users")
        yield* run(directory, USERS)

        yield* client.put("sworm/prod/a", "after")
        yield* fails(client.put("elsewhere", ""), "PermissionDenied")
        yield* fails(anybody.get("sworm/prod/"), "PermissionDenied")
        const seen = yield* watching(client.watch({ prefix: "sworm/prod/n/" }))
        yield* waitUntil("the watch is there", () => seen.batches.length === 1)

        const network = yield* VirtualNetwork.make()
        const services = yield* Layer.build(
          Etcd.layer({ endpoints, tls, auth, prefix: "sworm/prod/" }).pipe(
            Layer.provide(VirtualNetwork.layerTransport),
            Layer.provide(Node.layer({ id: "a" })),
            Layer.provide(Layer.succeed(VirtualNetwork.VirtualNetwork)(network))
          )
        )
        yield* Context.get(services, Membership.Membership).awaitSynced
        const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(services)))
        const bells = Context.get(yield* Layer.build(app), Bells)
        yield* bells.register("bell", Bell, {})
        yield* bells.client(Bell, "bell").Ring()
        yield* waitUntil("it is seen", () => seen.events().length > 0)
      })), 120_000)
  }
)
