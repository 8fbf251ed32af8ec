/** A network link on a virtual clock. Its downloads share the bandwidth equally, so two take twice as long as one. */

const TICK_MS = 50;

/** How long the whole object would take at the connection's present rate. `undefined` if only the link limits that. */
function ownMsOf({ ownMs, changes = [], ageMs }) {
  return (changes.findLast(({ afterMs }) => afterMs <= ageMs) ?? { ownMs }).ownMs;
}

/** `sleep` must not end with the caller's request: the link serves all of them. */
export function createLink(sleep) {
  const sending = new Set();
  let isPumping = false;

  async function pump() {
    isPumping = true;
    while (sending.size > 0) {
      await sleep(TICK_MS);

      const moving = [...sending].filter(({ part, stallsAt = 1, isGone }) => part < stallsAt && !isGone?.());
      const sharing = moving.filter((download) => !ownMsOf(download)).length;
      for (const download of moving) advance(download, TICK_MS / (ownMsOf(download) ?? download.aloneMs * sharing));
    }
    isPumping = false;
  }

  function advance(download, share) {
    const before = download.part;
    download.ageMs += TICK_MS;
    download.part = Math.min(1, before + share + 1e-9);
    link.copies += download.part - before;
    download.report();
  }

  const link = {
    /** How much has crossed the link, in whole objects. */
    copies: 0,

    /**
     * Sends an object that takes `aloneMs` on an idle link. With `ownMs`, its connection takes that long whatever the
     * link does. Each of its `changes`, `{ afterMs, ownMs }`, sets that anew. With `stallsAt`, it stops at that share,
     * and with `isGone` whenever that holds. `onPart` gets the share that has come, and throws to end the download.
     * Rejects with that error, or with the signal's reason.
     */
    send(behaviour, onPart, signal) {
      return new Promise((resolve, reject) => {
        const fail = (error) => {
          sending.delete(download);
          reject(error);
        };
        const report = () => {
          try {
            onPart(download.part);
          } catch (error) {
            return fail(error);
          }
          if (download.part === 1 && sending.delete(download)) resolve();
        };

        const download = { ...behaviour, part: 0, ageMs: 0, report };
        sending.add(download);
        signal?.addEventListener('abort', () => fail(signal.reason));
        report();
        if (!isPumping) void pump();
      });
    },
  };
  return link;
}
