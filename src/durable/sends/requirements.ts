/**
 * The requirements that the sender and the receiver of a stored send must meet. They are checked when a sworm's layer
 * is built, and again for each process, since another node may have declared a receiver differently. Logs, collections
 * and indexes have the same requirements.
 */
import { hasCollections } from "../../model/hosted/declaredCollections.ts"
import { indexesOf, isProjection } from "../../model/hosted/declaredIndexes.ts"
import type { Hosted, HostedType } from "../../model/hosted/hostedSworm.ts"
import { typesWithLogs } from "../../model/hosted/selfInternals.ts"
import type { LocalProcess } from "../../process/localProcess.ts"

/** Returns what has to change before a process type can send and receive, or `undefined` if it already can. */
const whyTypeIsUnfit = (sworm: string, isDurable: boolean, type: HostedType): string | undefined => {
  if (!isDurable) return `"${sworm}" is not durable. Declare it with durable: true, on Setup.layer`
  return type.hasState ? undefined : `"${type.name}" has no state. Declare one`
}

/** Returns why a running process can't send or receive. */
export const whyCannotUseSends = ({ hosted, type }: LocalProcess): string | undefined =>
  whyTypeIsUnfit(hosted.id, hosted.durable === true, type)

/**
 * Describes the first declared send of these sworms whose requirements aren't met. If the receiver is hosted here too,
 * its implementation is checked as well.
 */
export const whySendsAreRefused = (sworms: ReadonlyArray<Hosted>): string | undefined => {
  for (const { durable, id, types } of sworms) {
    for (const type of types.values()) {
      for (const receiver of type.receivers ?? []) {
        const hosted = sworms.find((other) => other.id === receiver.sworm)?.types.get(receiver.type.name)
        const reason = whyTypeIsUnfit(id, durable === true, type) ??
          whyTypeIsUnfit(receiver.sworm, receiver.isDurable, hosted ?? receiver.type) ??
          (type.implementation?.returned === undefined
            ? "it has no handler for sends that come back. Add returned"
            : undefined)
        if (reason !== undefined) return `"${type.name}" of "${id}" sends to "${receiver.type.name}", but ${reason}`
      }
    }
  }
  return undefined
}

/** Returns the feature of a process type that needs durable storage, such as "a log". */
const featureOf = (type: HostedType): string | undefined => {
  const [index] = indexesOf(type)
  if (typesWithLogs().has(type.declared.views)) return "a log"
  return hasCollections(type) ? "a collection" : index && (isProjection(index) ? "a projection" : "an index")
}

/** Returns why a process type of a sworm can't have its logs, collections or indexes. */
export const whyFeaturesAreRefused = ({ durable, id, types }: Hosted): string | undefined => {
  for (const type of types.values()) {
    const feature = featureOf(type)
    const reason = feature && whyTypeIsUnfit(id, durable === true, type)
    if (reason !== undefined) return `"${type.name}" of "${id}" has ${feature}, but ${reason}`
  }
  return undefined
}
