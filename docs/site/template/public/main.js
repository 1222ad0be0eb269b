// DocFX requires every word of a search, and lets Lunr parse it as query syntax. It then finds nothing for "min.insync.replicas" or
// "data is missing", and throws on "--accept-loss". It has no hook for queries, so they become plain words on their way to its worker.
const post = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message, ...rest) {
  post.call(this, message?.q ? { q: message.q.replace(/[-+.():^~]/g, ' ') } : message, ...rest);
};

export default {};
