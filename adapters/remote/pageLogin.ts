/**
 * The user of a page, which all its clients share, since they share its cookies. The tabs of a site tell each other of each
 * change, because a page can't see that another tab has replaced its cookies.
 */
import { sharedByCopies } from "../../src/util/sharedByCopies.ts"

interface UserNotice {
  readonly user: string
  /** Whether the user has just logged in or out. The cookie is then new, even if the user is the same. */
  readonly isNew: boolean
}

/** The part of a `BroadcastChannel` that a page uses. */
export interface TabChannel {
  onmessage: ((event: { readonly data: UserNotice }) => void) | null
  postMessage(notice: UserNotice): void
}

export class PageLogin {
  readonly #tabs: TabChannel
  readonly #listeners = new Set<() => void>()
  #user: string | undefined
  /** The latest value of a client's option `user`. */
  #optionValue: string | undefined

  constructor(tabs: TabChannel) {
    this.#tabs = tabs
    tabs.onmessage = ({ data }) => data.isNew || data.user !== this.#user ? this.#change(data.user) : undefined
  }

  get user(): string | undefined {
    return this.#user
  }

  /** A page's first user may be the result of a login by a form or a redirect, so the other tabs compare it with theirs. */
  set(user: string): void {
    this.#tabs.postMessage({ user, isNew: this.#user !== undefined })
    this.#change(user)
  }

  /** Adds a client that has this option `user`, and returns the function that removes it. */
  follow(user: string, onChange: () => void): () => void {
    // A client that is created after a login may still have the user with which the page has loaded.
    if (user !== this.#optionValue && user !== this.#user) this.set(user)
    this.#optionValue = user
    this.#listeners.add(onChange)
    return () => void this.#listeners.delete(onChange)
  }

  #change(user: string): void {
    this.#user = user
    for (const listener of [...this.#listeners]) listener()
  }
}

/** Returns the login of the page that this program runs in. */
export const currentPageLogin: () => PageLogin = /* @__PURE__ */ sharedByCopies(
  "remote/pageLogin",
  () => new PageLogin(new BroadcastChannel("sworm/user") as unknown as TabChannel)
)
