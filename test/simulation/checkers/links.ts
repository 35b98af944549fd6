/**
 * When a process crashes or loses its node, the linked processes that depend on it restart, at most once per failure,
 * and no others do.
 */
import { type Asked, type Copy, isUnknown, type Oracle } from "../oracle.ts"
import type { Checker } from "./checker.ts"

interface Link {
  readonly asked: Asked
  readonly sworm: string
  readonly names: ReadonlyArray<string>
  readonly isForAll: boolean
}

const isRefused = ({ outcome }: Asked): boolean => outcome?._tag === "Failed" && !isUnknown(outcome)

/** All that were declared, or may have been. */
const linksOf = (oracle: Oracle): ReadonlyArray<Link> =>
  oracle.asked.flatMap((asked) => {
    const { operation } = asked
    if (operation._tag !== "Link" || isRefused(asked)) return []
    const { name, others, strategy, sworm } = operation
    return [{ asked, sworm, names: [name, ...others], isForAll: strategy === "one_for_all" }]
  })

const follows = ({ isForAll, names }: Link, name: string, failed: string): boolean =>
  name !== failed && (isForAll || names.indexOf(failed) < names.indexOf(name))

const copiesOf = (oracle: Oracle, sworm: string, name: string, sinceMs: number): ReadonlyArray<Copy> =>
  oracle.copies.filter((copy) => copy.sworm === sworm && copy.name === name && (copy.endedMs ?? Infinity) > sinceMs)

/** Whether the process ran on two nodes. Then the surviving copy may be one that neither failed nor was called. */
const wasTwice = (copies: ReadonlyArray<Copy>): boolean =>
  copies.some((copy) =>
    copy.isNew &&
    copies.some(({ endedMs, machine, sinceMs }) =>
      machine !== copy.machine && sinceMs <= copy.sinceMs && (endedMs ?? Infinity) > copy.sinceMs
    )
  )

/** Whether a later request may have unlinked one of the names, or linked it to others. */
const isChanged = (oracle: Oracle, { asked: link, names, sworm }: Link): boolean =>
  oracle.asked.some((asked) => {
    const { endedMs = Infinity, operation } = asked
    if (operation.sworm !== sworm || isRefused(asked)) return false
    if (endedMs < link.sinceMs && !isUnknown(asked.outcome)) return false
    if (operation._tag !== "Link") {
      return ["Register", "Unregister", "Unlink"].includes(operation._tag) && names.includes(operation.name)
    }
    // linking the same names again changes nothing
    const tied = [operation.name, ...operation.others]
    return tied.join() !== names.join() && tied.some((name) => names.includes(name))
  })

const excuseOf = (oracle: Oracle, link: Link): string | undefined =>
  isChanged(oracle, link)
    ? "a later request may have changed the link"
    : link.names.some((name) => wasTwice(copiesOf(oracle, link.sworm, name, link.asked.sinceMs)))
    ? "one of its processes ran on two nodes"
    : undefined

/** When it crashed, or its node did and it was started again elsewhere. */
const failuresOf = (copies: ReadonlyArray<Copy>): ReadonlyArray<number> =>
  copies.flatMap(({ endedMs, why }, index) =>
    why === "Crashed" || (why === "Lost" && copies[index + 1]?.isNew === true) ? [endedMs!] : []
  )

/** Processes that depend on a failed one, by a link that existed at that time, and have not restarted. */
const missed = (oracle: Oracle, link: Link): ReadonlyArray<string> =>
  link.names.flatMap((failed) => {
    const failures = failuresOf(copiesOf(oracle, link.sworm, failed, link.asked.endedMs!))
    return link.names.filter((name) => follows(link, name, failed)).flatMap((name) => {
      const copies = copiesOf(oracle, link.sworm, name, 0)
      // a process that runs nowhere, as without a quorum, can't restart
      if (copies.every(({ endedMs }) => endedMs !== undefined)) return []
      const born = copies.findLast(({ isNew }) => isNew)?.sinceMs ?? 0
      return failures.some((atMs) => atMs > born) ? [`link: ${link.sworm}/${name} did not follow ${failed}`] : []
    })
  })

/** Counts the failures of a process: its restarts, without those for the sake of linked processes. */
const countFailures = (copies: ReadonlyArray<Copy>, sinceMs: number): number =>
  copies.filter(({ isNew, sinceMs: bornMs }) => isNew && bornMs > sinceMs).length -
  copies.filter(({ why }) => why === "Followed").length

export const links: Checker = {
  name: "links",
  quiet: (world, oracle, judge) => {
    const restless = oracle.copies.filter(({ endedMs = 0, why }) =>
      why === "Followed" && endedMs > world.timeline.nowMs - 1000
    )
    return [
      ...restless.map(({ name, sworm }) => `link: ${sworm}/${name} still starts again for others`),
      ...linksOf(oracle).filter(({ asked }) => asked.outcome?._tag === "Done").flatMap((link) =>
        judge({ unit: "links", id: link.asked, violations: missed(oracle, link), excuse: excuseOf(oracle, link) })
      )
    ]
  },
  end: (_, oracle, judge) => {
    const all = linksOf(oracle)
    return oracle.copies.filter(({ why }) => why === "Followed").flatMap((followed) => {
      const { machine, name, node, sworm } = followed
      const own = all.filter((link) => link.sworm === sworm && link.names.includes(name))
      const sinceMs = Math.min(...own.map(({ asked }) => asked.sinceMs))
      const copies = (name: string): ReadonlyArray<Copy> => copiesOf(oracle, sworm, name, sinceMs)
      const leaders = new Set(own.flatMap((link) => link.names.filter((other) => follows(link, name, other))))
      // after a split, each of two copies may have restarted
      const times = copies(name).filter((copy) => copy.why === "Followed" && copy.machine === machine).length
      const failures = [...leaders].reduce((sum, leader) => sum + countFailures(copies(leader), sinceMs), 0)
      const violation = `link: ${sworm}/${name} at ${node} followed ${times} times, for ${failures} failures`
      return judge({ unit: "restarts", id: followed, violations: times <= failures ? [] : [violation] })
    })
  }
}
