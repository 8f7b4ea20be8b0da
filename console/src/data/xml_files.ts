export type XmlFiles = Record<string, string>;

const bytesMax = 16 << 20;

/** Decodes a file by its byte order mark or XML declaration. Drops the declaration, because requests are UTF-8. */
function decode(name: string, bytes: ArrayBuffer): string {
  const declaration = /^(<\?xml[^>]*?)encoding\s*=\s*["']([\w-]+)["']/;
  const head = new TextDecoder("latin1").decode(bytes.slice(0, 200));
  const wide = ["ÿþ", "<\0"].includes(head.slice(0, 2))
    ? "utf-16le"
    : ["þÿ", "\0<"].includes(head.slice(0, 2))
      ? "utf-16be"
      : undefined;
  const encoding = wide ?? declaration.exec(head)?.[2]?.replace(/^utf-16.*/i, "UTF-8") ?? "UTF-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(declaration, "$1");
  } catch {
    throw new Error(`${name} is not in ${encoding}; save it as UTF-8.`);
  }
}

/** Reads the chosen files. From a directory, it reads only the XML files, keyed by their paths. */
export async function readXmlFiles(chosen: File[]): Promise<XmlFiles> {
  const files = chosen.filter((file) => !file.webkitRelativePath || /\.xml$/i.test(file.name));
  if (files.length === 0) throw new Error("There is no XML file.");
  if (files.reduce((sum, file) => sum + file.size, 0) > bytesMax) throw new Error("The files may have at most 16 MiB.");
  const read = async (file: File): Promise<[string, string]> => [
    file.webkitRelativePath || file.name,
    decode(file.name, await file.arrayBuffer()),
  ];
  return Object.fromEntries(await Promise.all(files.map(read)));
}
