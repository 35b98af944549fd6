/**
 * Notices that a sworm's services come from different backends. Effect builds a layer only once, so a wrapper that two
 * sworms share stays on the backend of the first one.
 */
import { InvalidInput } from "../../SwormError.ts"

/** The field that identifies a service's backend. A wrapper copies the field when it spreads the service. */
const ORIGIN = /* @__PURE__ */ Symbol.for("sworm/origin")

/** Marks a service. `origin` must be the same symbol for all services of one backend. */
export const withOrigin = <Service extends object>(service: Service, origin: symbol): Service =>
  Object.assign(service, { [ORIGIN]: origin })

/** Returns an error if the services have different origins. Mocks have no origin, and fit every backend. */
export const findMixedOrigins = (
  sworm: string,
  services: Readonly<Record<string, object>>
): InvalidInput | undefined => {
  const marked = Object.entries(services)
    .map(([name, service]) => ({ name, origin: Reflect.get(service, ORIGIN) as unknown }))
    .filter(({ origin }) => typeof origin === "symbol")
  const other = marked.find(({ origin }) => origin !== marked[0]!.origin)
  if (other === undefined) return undefined
  const detail =
    `it has its ${marked[0]!.name} from one backend and its ${other.name} from another, so it wouldn't find ` +
    "its own processes. Effect builds a layer only once. If several sworms or nodes share a layer that wraps a " +
    "service, make that layer's last step Layer.fresh"
  return new InvalidInput({ what: `sworm "${sworm}"`, detail })
}
