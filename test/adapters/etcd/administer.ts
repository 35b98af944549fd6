/** Administrative requests to etcd that the client doesn't have. */
import { Effect } from "effect"

export const administer = (
  endpoint: string,
  path: string,
  body: unknown,
  token?: string
): Effect.Effect<{ readonly token?: string }, unknown> =>
  Effect.tryPromise(async () => {
    const headers = token === undefined ? {} : { authorization: token }
    const response = await fetch(endpoint + path, { method: "POST", body: JSON.stringify(body), headers })
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${text}`)
    return JSON.parse(text)
  })
