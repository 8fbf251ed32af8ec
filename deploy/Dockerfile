# The server, and the command for `postern facts watch`. `npm run build` first; then:
#   docker build --file deploy/Dockerfile --tag <registry>/postern:<version> .
FROM node:24-slim
# `postern` in a project. Both folders have the third-party notices and the SBOM.
ARG BUILT=dist
COPY ${BUILT} /postern
# A number, so that `runAsNonRoot` can check it. The manifests name no user: OpenShift chooses its own.
USER 1000
EXPOSE 8443
CMD ["node", "/postern/node/index.mjs"]
