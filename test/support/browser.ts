/**
 * Pages in a real Chromium, for tests: driven over its DevTools protocol. It reaches nothing but this machine.
 *
 *     const browser = await Browser.start()
 *     const page = await browser.open("http://127.0.0.1:8081", { width: 390, dark: true })
 *     await page.until(`document.title === "lobby"`)
 *     assert.deepStrictEqual(page.errors, [])
 *     await browser.close()
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import process from "node:process"
import { WebSocket } from "ws"
import type { Need } from "./needs.ts"

/** The command of a Chromium that starts, if there is one. `CHROMIUM` names another. */
export const chromium: string | undefined = [process.env["CHROMIUM"], "chromium", "chromium-browser"].find((command) =>
  command !== undefined && spawnSync(command, ["--version"], { timeout: 20_000 }).status === 0
)

export const withChromium: Need = {
  isMet: chromium !== undefined,
  otherwise:
    `no "chromium" in PATH: install it ("apt-get install chromium"), or name another browser of its kind by CHROMIUM`
}

const LIMIT_MS = 30_000

interface Message {
  readonly id?: number
  readonly sessionId?: string
  readonly method?: string
  readonly params?: unknown
  readonly result?: unknown
  readonly error?: { readonly message: string }
}

/** The protocol: https://chromedevtools.github.io/devtools-protocol */
class DevTools {
  readonly #socket: WebSocket
  readonly #waiting = new Map<number, (message: Message) => void>()
  readonly #listeners = new Map<string, (method: string, params: never) => void>()
  #id = 0

  constructor(socket: WebSocket) {
    this.#socket = socket
    socket.on("message", (data) => {
      const message = JSON.parse(String(data)) as Message
      if (message.id !== undefined) this.#waiting.get(message.id)?.(message)
      else this.#listeners.get(message.sessionId ?? "")?.(message.method ?? "", message.params as never)
    })
  }

  listen(sessionId: string, listener: (method: string, params: never) => void): void {
    this.#listeners.set(sessionId, listener)
  }

  send<Result>(method: string, params: object, sessionId?: string): Promise<Result> {
    const id = ++this.#id
    return new Promise((resolve, reject) => {
      const end = (): void => void (clearTimeout(timer), this.#waiting.delete(id))
      const timer = setTimeout(() => (end(), reject(new Error(`Chromium does not answer ${method}`))), LIMIT_MS)
      this.#waiting.set(id, ({ error, result }) => {
        end()
        if (error === undefined) resolve(result as Result)
        else reject(new Error(`${method}: ${error.message}`))
      })
      this.#socket.send(JSON.stringify({ id, method, params, sessionId }))
    })
  }
}

export interface View {
  /** In CSS pixels; 1280 × 800 if left out. */
  readonly width?: number
  readonly height?: number
  readonly dark?: boolean
}

export class Page {
  readonly #tools: DevTools
  readonly #session: string
  #width = 0
  /** Errors of the page: console errors, exceptions, and failed requests. */
  readonly errors: Array<string> = []
  /** Each address that the page has asked for. */
  readonly requests: Array<string> = []
  /** Each message that the page's WebSockets have received. */
  readonly frames: Array<string> = []

  constructor(tools: DevTools, session: string) {
    this.#tools = tools
    this.#session = session
    tools.listen(session, (method, params) => this.#hear(method, params))
  }

  #send<Result>(method: string, params: object = {}): Promise<Result> {
    return this.#tools.send(method, params, this.#session)
  }

  #hear(method: string, params: {
    readonly type?: string
    readonly args?: ReadonlyArray<{ readonly value?: unknown; readonly description?: string }>
    readonly entry?: { readonly level: string; readonly text: string; readonly url?: string }
    readonly exceptionDetails?: { readonly text: string; readonly exception?: { readonly description?: string } }
    readonly request?: { readonly url: string }
    readonly response?: { readonly payloadData: string }
  }): void {
    const { args = [], entry, exceptionDetails, request, response, type } = params
    if (method === "Runtime.consoleAPICalled" && type === "error") {
      this.errors.push(args.map(({ description, value }) => description ?? String(value)).join(" "))
    } else if (exceptionDetails !== undefined) {
      this.errors.push(exceptionDetails.exception?.description ?? exceptionDetails.text)
    } else if (entry?.level === "error") this.errors.push(`${entry.text} ${entry.url ?? ""}`)
    else if (method === "Network.requestWillBeSent" && request !== undefined) this.requests.push(request.url)
    else if (method === "Network.webSocketFrameReceived") this.frames.push(response!.payloadData)
  }

  async begin(): Promise<void> {
    for (const domain of ["Page", "Runtime", "Log", "Network"]) await this.#send(`${domain}.enable`)
  }

  /** Changes the size of the window, and whether the user likes it dark. */
  async show({ dark = false, height = 800, width = 1280 }: View): Promise<void> {
    this.#width = width
    // a mobile browser uses the width in the page's `viewport`
    const mobile = width < 600
    await this.#send("Emulation.setDeviceMetricsOverride", { width, height, mobile, deviceScaleFactor: 1 })
    const features = [{ name: "prefers-color-scheme", value: dark ? "dark" : "light" }]
    await this.#send("Emulation.setEmulatedMedia", { features })
  }

  /** Opens an address, and waits until all of it is loaded. */
  async goto(url: string): Promise<void> {
    const { errorText } = await this.#send<{ readonly errorText?: string }>("Page.navigate", { url })
    if (errorText !== undefined) throw new Error(`Cannot open ${url}: ${errorText}`)
    await this.until(`document.readyState === "complete" && location.href !== "about:blank"`)
  }

  /** Evaluates an expression in the page, and waits for it if it is a promise. */
  async evaluate<Value>(expression: string): Promise<Value> {
    const { exceptionDetails, result } = await this.#send<{
      readonly result: { readonly value: Value }
      readonly exceptionDetails?: { readonly text: string; readonly exception?: { readonly description?: string } }
    }>("Runtime.evaluate", { expression, awaitPromise: true, returnByValue: true, userGesture: true })
    if (exceptionDetails === undefined) return result.value
    throw new Error(`${exceptionDetails.exception?.description ?? exceptionDetails.text}\nin: ${expression}`)
  }

  /** Waits until an expression is true in the page. */
  async until(expression: string): Promise<void> {
    // a redirect ends the evaluation that is under way
    const holds = (): Promise<boolean> =>
      this.evaluate<boolean>(`Boolean(${expression})`).catch((error: Error) =>
        error.message.includes("navigated") ? false : Promise.reject(error)
      )
    for (const since = Date.now(); !(await holds());) {
      if (Date.now() - since > LIMIT_MS) {
        const text = await this.evaluate<string>("document.body.innerText")
        throw new Error(`never: ${expression}. The page shows:\n${text}\n${this.errors.join("\n")}`)
      }
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }

  /** Types a text where the focus is, as a user does. */
  async type(text: string): Promise<void> {
    await this.#send("Input.insertText", { text })
  }

  /** Returns the parts of the page that reach beyond its right edge. */
  overflow(): Promise<ReadonlyArray<string>> {
    return this.evaluate(`(() => {
      const width = Math.min(${this.#width}, document.documentElement.clientWidth)
      if (document.documentElement.scrollWidth <= width) return []
      return [...document.querySelectorAll("*")].filter((one) => one.getBoundingClientRect().right > width + 1)
        .map((one) => one.outerHTML.slice(0, 100)).concat("scrolls sideways")
    })()`)
  }

  /** Writes a screenshot of the page to a PNG file. */
  async screenshot(path: string): Promise<void> {
    const { data } = await this.#send<{ readonly data: string }>("Page.captureScreenshot", { format: "png" })
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, data, "base64")
  }
}

const flags = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-dev-shm-usage",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-quic",
  "--disable-sync",
  "--no-first-run",
  "--remote-debugging-port=0",
  // resolves no other host
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"
]

export class Browser {
  readonly #child: ChildProcess
  readonly #folder: string
  readonly #tools: DevTools

  private constructor(child: ChildProcess, folder: string, tools: DevTools) {
    this.#child = child
    this.#folder = folder
    this.#tools = tools
  }

  /** Starts a Chromium of its own. Only where {@link chromium} has found one. */
  static async start(): Promise<Browser> {
    const folder = mkdtempSync(join(tmpdir(), "chromium-"))
    const child = spawn(chromium ?? "chromium", [...flags, `--user-data-dir=${folder}`], {
      stdio: ["ignore", "ignore", "pipe"]
    })
    try {
      const address = await new Promise<string>((resolve, reject) => {
        let said = ""
        const fail = (why: string): void => reject(new Error(`Chromium ${why}:\n${said}`))
        const timer = setTimeout(() => fail("does not start"), LIMIT_MS)
        child.once("error", (error) => fail(error.message)).once("exit", () => fail("has ended"))
        child.stderr.on("data", (data: Uint8Array) => {
          const found = /DevTools listening on (\S+)/.exec(said += String(data))
          if (found === null) return
          clearTimeout(timer)
          resolve(found[1]!)
        })
      })
      const socket = new WebSocket(address, { perMessageDeflate: false })
      await new Promise((resolve, reject) => socket.once("open", resolve).once("error", reject))
      return new Browser(child, folder, new DevTools(socket))
    } catch (error) {
      child.kill("SIGKILL")
      throw error
    }
  }

  /** Opens a page that shares nothing with the others. */
  async open(url: string, view: View = {}): Promise<Page> {
    const { browserContextId } = await this.#tools.send<{ readonly browserContextId: string }>(
      "Target.createBrowserContext",
      {}
    )
    return this.#openIn(browserContextId, url, view)
  }

  /** Opens a page that shares its cookies and storage with this browser's other tabs. */
  openTab(url: string): Promise<Page> {
    return this.#openIn(undefined, url, {})
  }

  async #openIn(browserContextId: string | undefined, url: string, view: View): Promise<Page> {
    const tools = this.#tools
    const target = await tools.send<object>("Target.createTarget", { url: "about:blank", browserContextId })
    const { sessionId } = await tools.send<{ readonly sessionId: string }>("Target.attachToTarget", {
      ...target,
      flatten: true
    })
    const page = new Page(tools, sessionId)
    await page.begin()
    await page.show(view)
    await page.goto(url)
    return page
  }

  async close(): Promise<void> {
    const ended = new Promise((resolve) => this.#child.once("exit", resolve))
    await this.#tools.send("Browser.close", {}).catch(() => this.#child.kill("SIGKILL"))
    await ended
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 })
  }
}
