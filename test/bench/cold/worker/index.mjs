/** An empty Worker, which denies everything. */
export default {
  async fetch(request) {
    const { uid } = (await request.json()).request;
    return Response.json({ response: { uid, allowed: false } });
  },
};
