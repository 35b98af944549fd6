// A node of `Setup` that other machines can reach starts only after a decision about TLS.
import { expect, it } from "@effect/vitest"
import { ConfigProvider, Effect, Layer } from "effect"
import { join } from "node:path"
import * as Setup from "@sworm/sworm/setup"
import { makeAuthority } from "../../support/authority.ts"
import { SECRET } from "../../support/secrets.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"

/** This address is reserved for documentation (RFC 5737), so a node that gets as far as listening opens no port. */
const listen = "192.0.2.1:4100"
const TRIES_TO_LISTEN = "this machine has no such address"

const failureOf = <E>(node: Layer.Layer<never, E>) => Effect.map(Effect.flip(Effect.scoped(Layer.build(node))), String)

const certificateVariables = (): Record<string, string> => {
  const { ca, issue } = makeAuthority("ours")
  const folder = temporaryFiles({ ca, ...issue("prod.sworm") })
  const paths = ["ca", "cert", "key"].map((part) => [`SWORM_TLS_${part.toUpperCase()}`, join(folder, part)])
  return { ...Object.fromEntries(paths), SWORM_TLS_NAME: "prod.sworm" }
}

it.live("The option tls can be false, but can't be omitted", () =>
  Effect.gen(function* () {
    const options = { listen, secret: SECRET }
    expect(yield* failureOf(Setup.layerWithoutDatabase(options))).toContain("Invalid option tls")
    expect(yield* failureOf(Setup.layerWithoutDatabase({ ...options, tls: false }))).toContain(TRIES_TO_LISTEN)
  }))

it.live.each(
  [
    [{}, false, "Invalid option tls"],
    [{ SWORM_TLS: "false" }, false, TRIES_TO_LISTEN],
    [{}, true, TRIES_TO_LISTEN],
    [{ SWORM_TLS: "true" }, true, TRIES_TO_LISTEN],
    [{ SWORM_TLS: "true" }, false, "SWORM_TLS_CERT"],
    [{ SWORM_TLS: "false" }, true, "false contradicts SWORM_TLS_CERT"],
    [{ SWORM_TLS: "never" }, false, '["SWORM_TLS"]'],
    [{ SWORM_TLS: "false", SWORM_SECRET: "short" }, false, "at least 16 characters"]
  ] as const
)(
  "The variables %j, with certificates: %s, end with: %s",
  ([variables, hasCertificates, expected]) =>
    Effect.gen(function* () {
      const env = {
        SWORM_LISTEN: listen,
        SWORM_SECRET: SECRET,
        ...hasCertificates && certificateVariables(),
        ...variables
      }
      const provider = ConfigProvider.layer(ConfigProvider.fromEnv({ env }))
      expect(yield* failureOf(Layer.provide(Setup.layerConfigWithoutDatabase, provider))).toContain(expected)
    })
)
