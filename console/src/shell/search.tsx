import { type KeyboardEvent, type ReactElement, useEffect, useState } from "react";
import { Dialog } from "../parts/dialog";
import { Icon } from "../parts/icon";
import { State } from "../parts/state";
import { type Hit, useHits } from "./hits";

function Finder({ onClose }: { onClose: () => void }): ReactElement {
  const [query, setQuery] = useState("");
  const [chosen, setChosen] = useState(0);
  const hits = useHits(query);
  const go = ({ target }: Hit): void => {
    location.hash = target;
    onClose();
  };
  const onKey = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: hits.length - 1 }[event.key];
    if (step !== undefined) setChosen((chosen + step) % hits.length || 0);
    else if (event.key === "Enter" && hits[chosen]) go(hits[chosen]);
    else return;
    event.preventDefault();
  };
  return (
    <div className="finder">
      <input
        role="combobox"
        aria-expanded
        aria-controls="hits"
        aria-activedescendant={`hit-${chosen}`}
        aria-label="Search"
        placeholder="Find a service, instance, server, node, key…"
        value={query}
        onKeyDown={onKey}
        onChange={(event) => {
          setQuery(event.target.value);
          setChosen(0);
        }}
      />
      <ul id="hits" role="listbox" aria-label="Results">
        {hits.map((hit, i) => (
          <li key={i} id={`hit-${i}`} role="option" aria-selected={i === chosen} onClick={() => go(hit)}>
            <Icon name={hit.icon} />
            <strong>{hit.name}</strong>
            <span className="muted">{hit.kind}</span>
            {hit.state && <State state={hit.state} />}
          </li>
        ))}
      </ul>
      {hits.length === 0 && (
        <p className="empty muted" role="status">
          Nothing has such a name.
        </p>
      )}
    </div>
  );
}

export function Search(): ReactElement {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    const onKey = (event: globalThis.KeyboardEvent): void => {
      const isTyping = (event.target as Element).matches("input, textarea, select");
      if (event.ctrlKey || event.metaKey ? event.key !== "k" : event.key !== "/" || isTyping) return;
      event.preventDefault();
      setOpen(true);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  const close = (): void => setOpen(false);
  return (
    <>
      <button className="search" aria-keyshortcuts="/ Control+K" onClick={() => setOpen(true)}>
        <Icon name="search" />
        Search<kbd>/</kbd>
      </button>
      {isOpen && (
        <Dialog label="Search" onClose={close}>
          <Finder onClose={close} />
        </Dialog>
      )}
    </>
  );
}
