// `useView` in the renderers of React and Preact. The component renders no element, so it needs no real DOM.
import * as Preact from "preact"
import * as PreactTesting from "preact/test-utils"
import * as React from "react"
import { afterEach, assert, describe, it, vi } from "vitest"
import { useView as usePreactView } from "@sworm/sworm/preact"
import { useView as useReactView } from "@sworm/sworm/react"
import type * as Remote from "@sworm/sworm/remote"

// These modules are not imported by name, since their types need those of the DOM.
const { createRoot } = await import(String("react-dom/client"))
const { renderToString } = await import(String("react-dom/server"))

type Snapshot = Remote.ViewSnapshot<string, never>
type Store = Remote.ViewStore<string, never>
type Component = (props: { readonly store: Store | undefined }) => null

const storeOf = (value: string) => {
  const listeners = new Set<(snapshot: Snapshot) => void>()
  let snapshot: Snapshot = { value, error: undefined, connection: "live" }
  const subscribe = vi.fn<Store["subscribe"]>((listener) => {
    listener(snapshot)
    listeners.add(listener)
    return () => void listeners.delete(listener)
  })
  const set = (value: string): void => {
    snapshot = { ...snapshot, value }
    for (const listener of listeners) listener(snapshot)
  }
  return { getSnapshot: () => snapshot, listeners, retry: () => {}, set, subscribe }
}

interface Framework {
  readonly useView: typeof useReactView
  /** Makes a change, and runs the renders and effects that it causes. */
  readonly act: (change: () => void) => unknown
  /** Returns a function that renders a component into a new root. */
  readonly makeRoot: () => (component: Component, store?: Store) => void
}

const frameworks: Readonly<Record<string, Framework>> = {
  React: {
    useView: useReactView,
    act: React.act,
    makeRoot: () => {
      vi.stubGlobal("IS_REACT_ACT_ENVIRONMENT", true).stubGlobal("window", { HTMLIFrameElement: class {} })
      const root = createRoot({ nodeType: 1, tagName: "div", ownerDocument: null, addEventListener: () => {} })
      return (component, store) => root.render(React.createElement(component, { store }))
    }
  },
  Preact: {
    useView: usePreactView,
    act: PreactTesting.act,
    makeRoot: () => {
      vi.stubGlobal("document", {})
      const root = {} as Preact.ContainerNode
      return (component, store) => Preact.render(Preact.h(component, { store }), root)
    }
  }
}

afterEach(() => void vi.unstubAllGlobals())

describe.each(Object.entries(frameworks))("`useView` for %s", (_, { act, makeRoot, useView }) => {
  const mount = (store?: Store) => {
    const render = makeRoot()
    const rendered: Array<string> = []
    const Value: Component = ({ store }) => {
      const { connection, value } = useView(store)
      rendered.push(value ?? connection)
      return null
    }
    const show = (store?: Store): void => void act(() => render(Value, store))
    show(store)
    return { rendered, show, unmount: () => void act(() => render(() => null)) }
  }

  it("renders each value with one subscription, and unsubscribes when the component is unmounted", () => {
    const store = storeOf("one")
    const { rendered, unmount } = mount(store)
    for (const value of ["two", "three"]) act(() => store.set(value))
    assert.deepStrictEqual(rendered, ["one", "two", "three"])
    assert.lengthOf(store.subscribe.mock.calls, 1)
    unmount()
    assert.isEmpty(store.listeners)
  })

  it("switches to another store, and never renders the previous store's value again", () => {
    const [first, second] = [storeOf("first"), storeOf("second")]
    const { rendered, show } = mount(first)
    show(second)
    act(() => second.set("changed"))
    assert.deepStrictEqual([...new Set(rendered.slice(1))], ["second", "changed"])
    assert.isEmpty(first.listeners)
  })

  it("is connecting while it has no store", () => {
    const { rendered, show } = mount()
    show(storeOf("one"))
    show(undefined)
    assert.deepStrictEqual([rendered[0], rendered[1], rendered.at(-1)], ["connecting", "one", "connecting"])
  })
})

it("React renders no value on a server, and doesn't subscribe", () => {
  const store = storeOf("one")
  assert.strictEqual(renderToString(React.createElement(() => useReactView(store).connection)), "connecting")
  assert.isEmpty(store.subscribe.mock.calls)
})
