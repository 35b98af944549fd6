// The client rereads the files of its certificate, so a renewal needs no restart.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { copyFileSync, writeFileSync } from "node:fs"
import { make } from "../../../adapters/etcd/client.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { certificates, withOpenssl } from "../../support/certificates.ts"
import { logged } from "../../support/logged.ts"
import { needing } from "../../support/needs.ts"
import { fails } from "./contract.ts"
import { issue } from "./issue.ts"
import { startServers, withEtcd } from "./servers.ts"

needing(withEtcd, withOpenssl).describe("with `tlsFiles`,", () => {
  it.live(
    "the client uses a renewed certificate, and keeps it if the next key doesn't match",
    () =>
      Effect.gen(function* () {
        const files = yield* certificates
        const { path, pem } = files
        const serverFiles = ["--cert-file", path("server.pem"), "--key-file", path("server.key")]
        const flags = [...serverFiles, "--trusted-ca-file", path("ca.pem"), "--client-cert-auth"]
        const { endpoints, members: [server] } = yield* startServers({ isTls: true, flags })
        const tls = { ca: pem("ca.pem"), cert: pem("client.pem"), key: pem("client.key") }
        const witness = yield* make({ endpoints, retryFor: 0, tls })
        const untilReady = waitUntil("etcd responds", Effect.isSuccess(witness.get("a")))
        yield* untilReady

        issue(files, "client", "client.pem", -1)
        // Windows editors add a byte order mark.
        writeFileSync(path("windows.pem"), `\ufeff${pem("ca.pem").replaceAll("\n", "\r\n")}`)
        const tlsFiles = { ca: path("windows.pem"), cert: path("client.pem"), key: path("client.key") }
        const { effect, lines } = logged(make({ endpoints, retryFor: 0, tlsFiles }))
        const client = yield* effect
        const untilLogged = (text: string) =>
          waitUntil(`the log says: ${text}`, () => lines.find((line) => line.includes(text)), "30 seconds")
        yield* Effect.flip(client.get("a"))

        issue(files, "client", "client.pem", 2)
        yield* untilLogged("The certificates for etcd were renewed")
        yield* client.put("a", "1")

        copyFileSync(path("other.key"), path("client.key"))
        assert.include(yield* untilLogged("the previous ones stay"), `client.key) is not the key of "cert"`)
        // The restart forces a new handshake.
        yield* Effect.all([server!.kill, server!.start, untilReady])
        yield* waitUntil("the client reads again", Effect.isSuccess(client.get("a")), "30 seconds")

        const error = yield* fails(Effect.scoped(make({ endpoints, tlsFiles })), "Invalid")
        assert.include(error.message, `client.key) is not the key of "cert"`)
      })
  )
})
