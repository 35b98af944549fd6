/**
 * Lives. A life is one registration of a durable name, from the transaction that begins it to the one that ends it
 * (`storage/names/lives.ts`). Its number is an epoch above all of the lives before it, so a later life proves the end of every
 * earlier one, however many there were.
 *
 * The number is listed as one more registration, which 0.1.3 stores and passes on. A registration of that release gets its
 * number later, and its copies may not agree on it. So two copies are of one life if they share any registration.
 */
import type { RegistrationId } from "./ids.ts"

type Registrations = ReadonlyArray<RegistrationId>

const LIFE = "#"

const isLife = (id: RegistrationId): boolean => id[0] === LIFE

export const withLife = (registrations: Registrations, life: number): Registrations =>
  // A spread would reserve room for 16 more items in each claim.
  registrations.concat(`${LIFE}${life}`)

export const withoutLives = (registrations: Registrations): Registrations => registrations.filter((id) => !isLife(id))

/** The number of the latest life among registrations; 0 if they have none. */
export const lifeIn = (registrations: Registrations): number => {
  let life = 0
  for (const id of registrations) if (isLife(id)) life = Math.max(life, Number(id.slice(LIFE.length)))
  return life
}

/** Whether a claim, or the head of a row, has the number of a life. */
export const hasLife = (of: { readonly registrations: Registrations } | undefined): boolean =>
  of !== undefined && of.registrations.findLast(isLife) !== undefined

export const overlap = (a: Registrations, b: Registrations): boolean => a.some((id) => b.includes(id))

/** Whether two copies must not be united: they have different registrations, and at least one is a life. */
export const areApart = (a: Registrations, b: Registrations): boolean =>
  (a.some(isLife) || b.some(isLife)) && !overlap(a, b)

/** Whether `later` is a life that has begun after the life `earlier`. */
export const isLaterLife = (later: Registrations, earlier: Registrations): boolean =>
  earlier.some(isLife) && lifeIn(later) > lifeIn(earlier) && !overlap(later, earlier)

/** Whether all registrations are among the ended ones. A life has also ended if a later one has. */
export const areEnded = (registrations: Registrations, ended: Registrations): boolean => {
  const life = ended.length === 0 ? 0 : lifeIn(registrations)
  if (life === 0) return registrations.every((id) => ended.includes(id))
  // a copy that lacks the number may have ended it
  return life <= lifeIn(ended) ||
    (overlap(registrations, ended) && registrations.every((id) => isLife(id) || ended.includes(id)))
}
