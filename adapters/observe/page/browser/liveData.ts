/** Hooks that keep data up to date while the tab is visible. A hidden tab sends no requests. */
import { useEffect, useState } from "preact/hooks"
import { messageOf, type Parameters, request, TokenNeeded, withQuery } from "./requests.ts"

/** The state of a request that a hook repeats, with the latest data and the latest error. */
export interface Live<A> {
  /**
   * The latest data. After an error or a change of the parameters, the previous data remain until a request succeeds.
   */
  readonly data?: A
  /**
   * Whether `data` was fetched before the request's parameters last changed, and so doesn't match the current request.
   */
  readonly isStale?: boolean
  readonly error?: string
  readonly needsToken?: boolean
}

const RECONNECT_MS = 2000

/**
 * Calls `start` whenever the tab becomes visible, and aborts its signal when the tab is hidden. Returns a cleanup
 * function.
 */
const whileVisible = (start: (signal: AbortSignal) => void): () => void => {
  let controller: AbortController | undefined
  const update = (): void => {
    if (document.hidden) {
      controller?.abort()
      controller = undefined
    } else if (controller === undefined) {
      controller = new AbortController()
      start(controller.signal)
    }
  }
  document.addEventListener("visibilitychange", update)
  update()
  return () => {
    document.removeEventListener("visibilitychange", update)
    controller?.abort()
  }
}

type ResponseReader<A> = (response: Response, publish: (data: A) => void) => Promise<void>

/** Requests `url` repeatedly while the tab is visible, and pauses for `pauseMs` after each response has been read. */
const useRequests = <A>(url: string, pauseMs: number, refreshCount: number, receive: ResponseReader<A>): Live<A> => {
  const [{ dataUrl, ...live }, setLive] = useState<Live<A> & { readonly dataUrl?: string }>({})
  useEffect(() =>
    whileVisible(async (signal) => {
      const publish = (data: A): void => {
        if (!signal.aborted) setLive({ data, dataUrl: url })
      }
      while (!signal.aborted) {
        try {
          await receive(await request(url, { signal }), publish)
        } catch (error) {
          if (signal.aborted) return
          setLive(({ data, dataUrl = url }) => ({
            ...data === undefined ? {} : { data, dataUrl },
            error: messageOf(error),
            needsToken: error instanceof TokenNeeded
          }))
        }
        await new Promise((resolve) => setTimeout(resolve, pauseMs))
      }
    }), [url, pauseMs, refreshCount])
  return { ...live, isStale: dataUrl !== url }
}

/**
 * Polls an endpoint, and returns its latest JSON response. A change of `refreshCount` triggers a request immediately.
 */
export const useLive = <A>(path: string, parameters: Parameters, pauseMs: number, refreshCount = 0): Live<A> =>
  useRequests<A>(
    withQuery(path, parameters),
    pauseMs,
    refreshCount,
    async (response, publish) => publish(await response.json())
  )

const EVENT_PATTERN = /^event: (\w+)\ndata: (.*)$/ms

/** Follows a declared view of a process's state, and reconnects when the connection ends. */
export const useView = (parameters: Parameters): Live<unknown> =>
  useRequests<unknown>(withQuery("view", parameters), RECONNECT_MS, 0, async ({ body }, publish) => {
    const reader = body!.pipeThrough(new TextDecoderStream()).getReader()
    let unparsedText = ""
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const events = (unparsedText + chunk.value).split("\n\n")
      unparsedText = events.pop()!
      for (const event of events) {
        const [, kind, data] = EVENT_PATTERN.exec(event) ?? []
        if (kind === "value") publish(JSON.parse(data!))
        if (kind === "end") throw new Error(JSON.parse(data!))
      }
    }
  })
