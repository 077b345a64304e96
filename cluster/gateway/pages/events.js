// Server-sent events from a response body: EventSource can send neither a program nor a token.

/** @param {ReadableStream<BufferSource>} body */
export async function* readEvents(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const blocks = (rest + part.value).split("\n\n");
      rest = blocks.pop() ?? "";
      for (const block of blocks) {
        const lines = block.split("\n");
        const [type, data] = ["event: ", "data: "].map((key) =>
          lines.find((line) => line.startsWith(key))?.slice(key.length),
        );
        if (type && data) yield { ...JSON.parse(data), type };
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}
