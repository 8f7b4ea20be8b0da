// Every view is `#/PAGE/NAME?PARAMETERS`, so the console also works below a proxy's path.
import { useSyncExternalStore } from "react";

export interface Place {
  page: string;
  name: string;
  parameters: URLSearchParams;
}

export function href(page: string, name = "", parameters: Record<string, string> = {}): string {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)).toString();
  return `#/${page}${name && "/" + encodeURIComponent(name)}${query && "?" + query}`;
}

function parse(hash: string): Place {
  const [, page = "", name = "", query] = /^#\/([^/?]*)\/?([^?]*)(.*)/.exec(hash) ?? [];
  try {
    return { page, name: decodeURIComponent(name), parameters: new URLSearchParams(query) };
  } catch {
    return { page, name, parameters: new URLSearchParams(query) };
  }
}

function onChange(notify: () => void): () => void {
  addEventListener("hashchange", notify);
  return () => removeEventListener("hashchange", notify);
}

export const usePlace = (): Place => parse(useSyncExternalStore(onChange, () => location.hash));

/** State that lives in the URL. A change adds no step to the history. */
export function useParameter(key: string): [string, (value: string) => void] {
  const { page, name, parameters } = usePlace();
  const set = (value: string): void => {
    history.replaceState(null, "", href(page, name, { ...Object.fromEntries(parameters), [key]: value }));
    dispatchEvent(new Event("hashchange"));
  };
  return [parameters.get(key) ?? "", set];
}
