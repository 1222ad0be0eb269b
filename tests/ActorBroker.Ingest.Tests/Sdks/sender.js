// Follows the guide's lines that create `analytics`. It tracks events named `sdk` until it is stopped, and then reports their number.
const isInBrowser = typeof window !== 'undefined';
let sent = 0;
const timer = setInterval(() => {
  sent++;
  if (isInBrowser) analytics.track(sdk, { sent });
  else analytics.track({ anonymousId: 'server', event: sdk, properties: { sent } });
}, isInBrowser ? 400 : 100);

function stopSending() {
  clearInterval(timer);
  return sent;
}

if (isInBrowser) {
  window.stopSending = stopSending;
} else {
  process.stdin.resume().on('end', async () => {
    console.log(`sent ${stopSending()}`);
    await analytics.flush();
  });
}
