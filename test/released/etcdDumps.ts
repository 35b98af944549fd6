/** Converts the keys of an etcd to JSON, and back. Each key gets its revisions back, since epochs are derived from them. */

/** A key as etcd's JSON gateway returns it, with bytes in base64 and numbers as strings. */
interface Entry {
  readonly key: string
  readonly value?: string
  readonly create_revision: string
  readonly mod_revision: string
  readonly lease?: string
}

interface EtcdDump {
  readonly revision: number
  readonly entries: ReadonlyArray<Entry>
}

interface Response {
  readonly header: { readonly revision: string }
  readonly kvs: ReadonlyArray<Entry>
}

const post = async (url: string, operation: string, body: object): Promise<Response> => {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(30_000) }
  const response = await fetch(`${url}/v3/kv/${operation}`, request)
  if (!response.ok) throw new Error(`etcd has rejected the request "${operation}": ${await response.text()}`)
  return await response.json() as Response
}

/** Omits the keys that are bound to a lease, which etcd itself deletes a few seconds after their node was killed. */
export const dumpEtcd = async (url: string): Promise<string> => {
  const { header, kvs } = await post(url, "range", { key: btoa("\0"), range_end: btoa("\0") })
  const dump: EtcdDump = { revision: Number(header.revision), entries: kvs.filter(({ lease }) => lease === undefined) }
  return JSON.stringify(dump, null, 1)
}

/** Fills a new etcd, whose revision is 1, with one transaction for each further revision. */
export const restoreEtcd = async (url: string, json: string): Promise<void> => {
  const { entries, revision } = JSON.parse(json) as EtcdDump
  // A transaction without a write gets no revision.
  const filler = { key: btoa("filler") }
  for (let at = 2; at <= revision; at++) {
    const written = entries.filter((entry) => [entry.create_revision, entry.mod_revision].includes(`${at}`))
    const puts = [filler, ...written.map(({ key, value }) => ({ key, value }))]
    await post(url, "txn", { success: puts.map((put) => ({ request_put: put })) })
  }
  await post(url, "deleterange", filler)
}
